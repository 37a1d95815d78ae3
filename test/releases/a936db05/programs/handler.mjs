// A web app's route with `callerHeaders`, `resume()` after a reload, `maxStepAttempts` and a logout.
import { silent } from 'rserpool';
import { clearSession, connect, unfinished } from 'rserpool/browser';
import { handler } from 'rserpool/handler';

const shared = { key: '5e'.repeat(32), log: silent, unwind: true };
const clientOf = (route, options) =>
  connect(new URL('http://localhost/api'), {
    timeoutMs: 60_000,
    silenceTimeoutMs: 60_000,
    fetch: (url, init) => route(new Request(url, init)),
    ...options,
  });

const keys = handler(
  { keyOf: (_, call) => call.key },
  { ...shared, pool: 'keys', methods: ['keyOf'], callerHeaders: ['cookie:sid'] },
);
for (const cookie of ['sid=ada; theme=dark', 'sid=ada; theme=light', 'sid=bob'])
  console.log(cookie, await clientOf(keys, { headers: { cookie } }).keyOf(1, { key: 'order-1' }));

let isProviderUp = false;
class Cart {
  items = [];

  add(item) {
    return this.items.push(item);
  }

  async pay(currency, call) {
    await call.step('charge', () => {
      if (!isProviderUp) throw new Error('unreachable');
    });
    return `paid ${currency} for ${this.items}`;
  }
}

const carts = handler(Cart, { ...shared, pool: 'carts', methods: ['add', 'pay'] });
const entries = new Map();
const storage = {
  getItem: (name) => entries.get(name),
  setItem: (name, text) => entries.set(name, text),
  removeItem: (name) => entries.delete(name),
};
const loadPage = () => clientOf(carts, { maxStepAttempts: 2, maxResendBytes: 100_000 }).session({ storage });

await loadPage().add('tea');
console.log(
  await loadPage()
    .pay('EUR')
    .catch((error) => [error.code, error.unfinished]),
);
isProviderUp = true;
const reloaded = loadPage();
const call = await unfinished(reloaded);
console.log(call.method, call.input, typeof call.ageMs, await call.resume());
clearSession(reloaded);
console.log('after the logout', await loadPage().add('rice'));
