// A server that gets SIGTERM in the middle of a call, beside a listener that cleans up and sends the signal again.
import { setImmediate } from 'node:timers/promises';
import { serve } from 'rserpool/rpc';

const { way, ...options } = JSON.parse(process.argv[2]);
setInterval(() => undefined, 1_000); // only the signal can end the process

let finishCall;
const again = () => process.kill(process.pid, 'SIGTERM');

const ways = {
  'at once': again,
  emit: () => process.emit('SIGTERM', 'SIGTERM'),
  'during the drain': () => setImmediate().then(again),
  'as the drain ends': () => {
    finishCall();
    return server.drain(options.drainTimeoutMs).then(again);
  },
};

process.once('SIGTERM', async () => {
  await ways[way]();
  await setImmediate().then(setImmediate); // the second signal has arrived
  finishCall();
});

function pay() {
  again();
  return new Promise((resolve) => (finishCall = () => resolve('paid')));
}
const server = await serve('Bank', { pay }, { ...options, methods: ['pay'] });
console.log('{}');
