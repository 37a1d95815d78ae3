// Corrects 0.3.0: two answers with 503 moved all sticky clients of their server.
import { spawn } from 'node:child_process';
import { once } from 'node:events';
import { createServer } from 'node:http';
import { PoolElement, Registrar } from 'rserpool';

await Registrar.start();
for (const port of [8081, 8082]) {
  createServer(({ url }, response) => response.writeHead(url === '/busy' ? 503 : 200).end(`${port}`)).listen(
    port,
  );
  await PoolElement.register({ pool: 'Web', service: `tcp:127.0.0.1:${port}` });
}
const proxy = 'proxy Web --mode http --listen 8000 --sticky address';
await once(spawn(process.execPath, [process.argv[2], ...proxy.split(' ')]).stdout, 'data');
const proxyUrl = 'http://127.0.0.1:8000/';
const servers = new Set();
for (const path of ['', 'busy', 'busy', '']) servers.add(await (await fetch(proxyUrl + path)).text());
console.log('servers of one client:', servers.size);
process.exit();
