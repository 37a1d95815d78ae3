// Two instances of a web app's route, with logins, an owner, a reload, a logout and a foreign origin.
import { silent } from 'rserpool';
import { connect, unfinished } from 'rserpool/browser';
import { handler } from 'rserpool/handler';

let isProviderUp = false;

class Cart {
  items = [];

  add(item) {
    return this.items.push(item);
  }

  async pay(currency, call) {
    const cents = await call.step('quote', () => 5 * this.items.length);
    await call.step('charge', () => {
      if (!isProviderUp) throw new Error('unreachable');
    });
    return `${call.user} has paid ${cents} ${currency} for ${this.items.splice(0)}`;
  }

  unlisted() {
    return 'secret';
  }
}

const newInstance = () =>
  handler(Cart, {
    pool: 'carts',
    methods: ['add', 'pay'],
    key: '5e'.repeat(32),
    log: silent,
    origins: ['https://shop.example'],
    around(call, next) {
      call.user = call.meta['http.authorization'];
      return next();
    },
    owner: (call) => call.user,
  });
let route = newInstance();

const entries = new Map();
const storage = { getItem: (name) => entries.get(name), setItem: (name, text) => entries.set(name, text) };
const loadPage = (headers) =>
  connect('http://localhost/api/carts', {
    timeoutMs: 60_000,
    headers: async () => headers,
    fetch: (url, init) => route(new Request(url, init)),
  }).session({ storage, name: 'cart' });
const show = async (label, result) => console.log(label, await result.catch(({ code }) => code));

await show('visitor', loadPage({}).add('tea'));
await show('after the login', loadPage({ authorization: 'ada' }).add('milk'));
await show('other user', loadPage({ authorization: 'bob' }).add('rice'));
await show('visitor', loadPage({}).add('rice'));
await show('payment', loadPage({ authorization: 'ada' }).pay('EUR'));

route = newInstance();
isProviderUp = true;
const reloaded = loadPage({ authorization: 'ada' });
const { method, input } = await unfinished(reloaded);
await show('after the reload', reloaded[method](input));
await show('unlisted method', reloaded.unlisted());

entries.delete('cart');
for (const origin of ['https://shop.example', 'https://other.example'])
  await show(origin, loadPage({ authorization: 'bob', origin }).add('rice'));

process.exit(); // a timer would keep the process alive for another minute
