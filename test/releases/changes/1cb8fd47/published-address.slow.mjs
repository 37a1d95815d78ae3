// A server is registered beside a registrar that listens on the network.
import { once } from 'node:events';
import { createServer } from 'node:http';
import { PoolElement } from 'rserpool';
import { addNeighbour, patient, start, startRegistrar } from './shared/operations.mjs';

await addNeighbour();
await startRegistrar({ asap: ['0.0.0.0'] });
let checkedAt;
const server = createServer(({ socket }, response) => {
  checkedAt = socket.localAddress;
  response.end();
});
await once(server.listen(8080, '0.0.0.0'), 'listening');
console.log((await PoolElement.register({ ...patient, pool: 'Library', service: 'tcp:8080' })).address);
console.log(await start('register', 'Web', 'tcp:8080', '--check-http=/'));
console.log('checked at', checkedAt);
process.exit();
