// A server that gets SIGTERM in the middle of a call, beside another listener for it.
import { setTimeout as sleep } from 'node:timers/promises';
import { serve } from 'rserpool';

const { neighbour, ...options } = JSON.parse(process.argv[2]);
const timer = setInterval(() => undefined, 1_000);

async function cleanUp() {
  while (server.sessions.size > 0) await sleep(10);
  await sleep(300);
  process.exitCode = (process.exitCode ?? 0) + 7;
  clearInterval(timer);
}

function polite() {
  if (process.listenerCount('SIGTERM') > 1) return;
  process.off('SIGTERM', polite);
  process.kill(process.pid, 'SIGTERM');
}

if (neighbour === 'polite') process.on('SIGTERM', polite);
else process[neighbour]('SIGTERM', cleanUp);

function pay() {
  process.kill(process.pid, 'SIGTERM');
  return sleep(100, 'paid');
}
const server = await serve('Bank', { pay }, options);
console.log('{}');
