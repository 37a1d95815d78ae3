// Corrects 0.4.0: a `once` method that its cancellation made throw counted as not done, so a retry ran it again.
import { once } from 'node:events';
import { testPool } from 'rserpool/testing';

const stop = new AbortController();
async function send(_, { signal }) {
  console.log('sent');
  stop.abort();
  await once(signal, 'abort');
  signal.throwIfAborted();
}
const pool = await testPool(
  { send },
  {
    strict: true,
    methods: ['send'],
    once: ['send'],
    log() {},
    client: { timeoutMs: 60_000, silenceTimeoutMs: 60_000 },
  },
);
console.log(`done: ${await pool.send(undefined, { signal: stop.signal }).catch((error) => error.done)}`);
await pool.close();
