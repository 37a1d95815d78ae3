// Corrects 0.7.0: a proxy went on using a server that had deregistered after its registrar had lost it.
import { spawn, spawnSync } from 'node:child_process';
import { once } from 'node:events';
import { connect, createServer } from 'node:net';
import { setTimeout as sleep } from 'node:timers/promises';
import { PoolElement, silent } from 'rserpool';

process.env.RSERPOOL_TRANSPORT = 'tcp';
const argsOf = (line) => [process.argv[2], ...line.split(' ')];
spawn(process.execPath, argsOf('registrar --enrp 127.0.0.1:9901'), { stdio: 'ignore' });
createServer((socket) => socket.on('error', () => undefined).write('hello')).listen(8081, '127.0.0.1');
const options = { pool: 'Web', service: 'tcp://127.0.0.1:8081', timeoutMs: 60_000, log: silent };
const element = await PoolElement.register(options);
spawn(process.execPath, argsOf('proxy Web --listen 8000'), { stdio: 'ignore' });

/** Leaves the connection open, which makes its server a last resort. */
async function isServed() {
  const socket = connect(8000, '127.0.0.1').on('error', () => undefined);
  const outcome = Promise.race([once(socket, 'data'), once(socket, 'close')]).catch(() => []);
  return Buffer.isBuffer((await outcome)[0]);
}
while (!(await isServed())) await sleep(100);

// This blocks the event loop until the registrar has lost the server.
while (String(spawnSync(process.execPath, argsOf('dump 127.0.0.1:9901')).stdout).includes('8081'));
await element.drain();

let served = 0;
while (served < 200 && (await isServed())) await sleep(100, served++);
console.log(served < 200 ? 'the proxy has stopped using it' : 'the proxy still uses it after 20 s');
process.exit();
