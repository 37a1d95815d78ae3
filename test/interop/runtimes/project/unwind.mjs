// A discarded run leaves unhandled rejections behind. The process must survive those, and must still end at an unrelated one.
import { setTimeout as sleep } from 'node:timers/promises';
import { connect } from 'rserpool/rpc/browser';
import { handler } from 'rserpool/rpc/handler';

async function checkOut(_, call) {
  const fail = async (name) => await call.step(name, () => Promise.reject(new Error('status 503')));
  const plain = fail('mail');
  const wrapped = fail('invoice').catch(async (cause) => {
    await sleep(1);
    // Bun reports a rejection outside its async context, so there only the cause identifies the run.
    throw new Error('no invoice', 'Bun' in globalThis ? { cause } : {});
  });
  await fail('ship');
  await Promise.all([plain, wrapped]);
}

const route = handler(
  { checkOut },
  { pool: 'shop', key: '5e'.repeat(32), methods: ['checkOut'], owner: () => 'ada', log() {} },
);
const shop = connect('http://localhost/api', {
  timeoutMs: 60_000,
  fetch: (url, init) => route(new Request(url, init)),
});
const code = await shop.checkOut(undefined, { key: 'order-7' }).catch((error) => error.code);
await sleep(100);
console.log(`survived ${code}`);
setTimeout(() => void Promise.reject(new Error('unrelated')), 1);
