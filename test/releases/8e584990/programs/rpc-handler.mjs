// `rserpool/rpc/handler` and `rserpool/rpc/browser`: keys that are scoped to an owner, `resume()` after a reload, and a logout.
import { silent } from 'rserpool';
import { CallError, clearSession, connect, unfinished } from 'rserpool/rpc/browser';
import { handler } from 'rserpool/rpc/handler';

let user;
const shared = { key: '5e'.repeat(32), log: silent, memoryBudget: false, owner: () => user };
const clientOf = (route, options) =>
  connect(new URL('http://localhost/api'), {
    timeoutMs: 60_000,
    silenceTimeoutMs: 60_000,
    fetch: (url, init) => route(new Request(url, init)),
    ...options,
  });

const keys = handler({ keyOf: (_, call) => call.key }, { ...shared, pool: 'keys', methods: ['keyOf'] });
for (user of ['ada', 'ada', 'bob']) console.log(user, await clientOf(keys).keyOf(1, { key: 'order-1' }));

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
const loadPage = () => clientOf(carts, { maxStepAttempts: 2 }).session({ storage });

await loadPage().add('tea');
console.log(
  await loadPage()
    .pay('EUR')
    .catch((error) => [error instanceof CallError, error.code, error.unfinished]),
);
isProviderUp = true;
const reloaded = loadPage();
const call = await unfinished(reloaded);
console.log(call.method, call.input, typeof call.ageMs, await call.resume());
clearSession(reloaded);
console.log('after the logout', await loadPage().add('rice'));

const from = await loadPage().save();
console.log('from a token', await clientOf(carts).session({ from }).add('salt'));
try {
  clientOf(carts).session({ from, storage });
} catch ({ code }) {
  console.log('a token and a storage', code);
}
