// A server that punishes silent connections has a check of its own, and a registrar on the network.
import { once } from 'node:events';
import { createServer } from 'node:http';
import { addNeighbour, start, startRegistrar } from './shared/operations.mjs';

await addNeighbour();
await startRegistrar({ asap: ['0.0.0.0'] });
let isProbed = false;
const server = createServer().on('connection', () => (isProbed = true));
await once(server.listen(8080, '0.0.0.0'), 'listening');
console.log(await start('register', 'Web', 'tcp:8080', '--check=true', '--registrar=10.9.0.1'));
console.log({ isProbed });
process.exit();
