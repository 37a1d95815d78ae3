// Posts through PoolAgent while the primary accepts no connection: the standby answers, the primary is used again once it wakes, and no request runs twice.
import { once } from 'node:events';
import { createServer, request } from 'node:http';
import { connect } from 'node:net';
import { text } from 'node:stream/consumers';
import { setTimeout as sleep } from 'node:timers/promises';
import { Worker } from 'node:worker_threads';
import { PoolElement, Registrar } from 'rserpool';
import { PoolAgent } from '@rserpool/gateway/agent';

const log = () => {};
const registrar = await Registrar.start({ asap: '127.0.0.1:0', enrp: '127.0.0.1:0', log });
const common = { registrars: [registrar.asapAddress], log };

// The primary's thread blocks. Once its accept queue is full, Linux ignores further attempts to connect.
const awake = new Int32Array(new SharedArrayBuffer(4));
const handled = new Int32Array(new SharedArrayBuffer(4));
const primary = new Worker(
  `const { parentPort, workerData: { awake, handled } } = require('node:worker_threads');
  const server = require('node:http').createServer((_, response) => {
    Atomics.add(handled, 0, 1);
    response.end('primary');
  });
  server.listen({ host: '127.0.0.1', port: 0, backlog: 1 }, () => {
    parentPort.postMessage(server.address().port);
    Atomics.wait(awake, 0, 0);
  });`,
  { eval: true, workerData: { awake, handled } },
);
const [primaryPort] = await once(primary, 'message');
const fillers = [1, 2].map(() => connect(primaryPort, '127.0.0.1'));
await Promise.all(fillers.map((socket) => once(socket, 'connect')));

const standby = createServer((_, response) => {
  Atomics.add(handled, 0, 1);
  response.end('standby');
});
await once(standby.listen(0, '127.0.0.1'), 'listening');

const register = (port, priority) =>
  PoolElement.register({
    ...common,
    pool: 'web',
    service: `tcp:127.0.0.1:${port}`,
    policy: { name: 'priority', priority },
  });
const elements = [await register(primaryPort, 2), await register(standby.address().port, 1)];

const agent = new PoolAgent({ ...common, pools: { 'web.pool': 'web' }, connectTimeoutMs: 1000 });
let sent = 0;
async function post() {
  sent++;
  const [response] = await once(request('http://web.pool/', { agent, method: 'POST' }).end(), 'response');
  return text(response);
}

for (let i = 0; i < 3; i++) console.log('while silent:', await post());
for (const socket of fillers) socket.destroy();
Atomics.store(awake, 0, 1);
Atomics.notify(awake, 0);
while ((await post()) !== 'primary') await sleep(50);
console.log('the primary is used again');
console.log('each request ran once:', Atomics.load(handled, 0) === sent);

agent.destroy();
standby.close();
await primary.terminate();
for (const element of elements) await element.abort();
await registrar.stop();
