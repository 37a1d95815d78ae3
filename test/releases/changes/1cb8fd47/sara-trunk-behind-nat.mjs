// A trunk names only its private address, and its NAT forwards port 5060. Its connection ends during a call.
import { once } from 'node:events';
import { createServer } from 'node:net';
import { clientAsks, routesOf, startSara } from './shared/sara.mjs';

const { server } = await startSara();
const listener = createServer().listen(5060, '127.0.0.3');
await (await clientAsks('INVITE')).disconnect();
server.ask('BYE', 'INVITE', ...routesOf(await server.gets(/^INVITE/)));
const delivered = once(listener, 'connection').then(([socket]) => once(socket, 'data'));
console.log(String(await Promise.race([delivered, server.gets(/^SIP/)])).split('\r')[0]);
process.exit();
