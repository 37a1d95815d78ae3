// A server that gets SIGTERM in the middle of a call, perhaps beside another listener for it.
import { EventEmitter } from 'node:events';
import { setTimeout as sleep } from 'node:timers/promises';
import { serve } from 'rserpool/rpc';

const { neighbour, secondServer, drainsFirst, ...options } = JSON.parse(process.argv[2]);
const timer = setInterval(() => undefined, 1_000);
const bus = new EventEmitter();

async function cleanUp() {
  while (server.sessions.size > 0) await sleep(10);
  await sleep(300);
  process.exitCode = (process.exitCode ?? 0) + 7;
  clearInterval(timer);
}

/** As signal-exit does. */
function endIfAlone() {
  if (process.listenerCount('SIGTERM') > 1) return;
  process.off('SIGTERM', endIfAlone);
  process.kill(process.pid, 'SIGTERM');
}

const neighbours = {
  none() {},
  'cleans up': () => process.on('SIGTERM', cleanUp),
  'counts listeners, and cleans up': () => process.once('SIGTERM', () => cleanUp(bus.listenerCount('order'))),
  'waits for the others': () => process.on('SIGTERM', () => process.listenerCount('SIGTERM')),
  'ends the process if it is alone': () => process.on('SIGTERM', endIfAlone),
  'sends the signal again': () => process.once('SIGTERM', () => process.kill(process.pid, 'SIGTERM')),
  'cleans up after the drain': () => server.signal.addEventListener('abort', cleanUp),
};

function pay() {
  if (drainsFirst) void server.drain();
  process.kill(process.pid, 'SIGTERM');
  return sleep(100, 'paid');
}
const server = await serve('Bank', { pay }, { ...options, methods: ['pay'] });
if (secondServer) await serve('Other', { pay }, { ...options, ...secondServer, methods: ['pay'] });
neighbours[neighbour]();
console.log('{}');
