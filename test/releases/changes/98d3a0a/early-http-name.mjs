// Corrects 0.1.0: any web page could read /state, by giving its own host name the registrar's address.
import { spawn } from 'node:child_process';
import { once } from 'node:events';
import { get } from 'node:http';

const line = 'registrar --json --asap 127.0.0.1:0 --enrp 127.0.0.1:0 --http 127.0.0.1:9090';
await once(spawn(process.execPath, [process.argv[2], ...line.split(' ')]).stdout, 'data');
for (const host of ['localhost', 'registrar.example']) {
  const [{ statusCode }] = await once(get('http://127.0.0.1:9090/state', { headers: { host } }), 'response');
  console.log(host, statusCode);
}
process.exit();
