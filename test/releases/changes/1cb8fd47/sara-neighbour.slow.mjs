// Corrects 0.2.0: a message for a registered phone went to the neighbour who has port 5060 of their NAT.
import { once } from 'node:events';
import { createServer } from 'node:net';
import { setTimeout as sleep } from 'node:timers/promises';
import { clientAsks, routesOf, startSara } from './shared/sara.mjs';

const { server } = await startSara();
const listener = createServer().listen(5060, '127.0.0.3');
await (await clientAsks('REGISTER')).disconnect();
server.ask('MESSAGE', 'private', ...routesOf(await server.gets(/^REGISTER/)));
const delivered = once(listener, 'connection').then(([socket]) => once(socket, 'data'));
console.log(
  'the neighbour gets',
  String(await Promise.race([delivered, sleep(3_000, 'nothing')])).split(' ')[0],
);
process.exit();
