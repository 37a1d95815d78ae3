// Corrects 0.4.0: errors and logs showed keys, and the credentials that HTTP clients attach to their errors.
import { serve } from 'rserpool';
import { testPool } from 'rserpool/testing';

const secret = '5e'.repeat(32);
const handlers = {
  charge() {
    throw Object.assign(new Error('declined'), { config: { headers: { Authorization: secret } } });
  },
};
const error = await serve('shop', handlers, { key: [secret] }).catch(String);
console.log(`the error shows the key: ${error.includes(secret)}`);

const entries = [];
const shop = await testPool(handlers, {
  log: (...entry) => entries.push(entry),
  timeoutMs: 60_000,
  client: { timeoutMs: 60_000, silenceTimeoutMs: 60_000 },
});
await shop.charge().catch(({ message }) => console.log(message));
console.log(`the log shows the header: ${JSON.stringify(entries).includes(secret)}`);
process.exit();
