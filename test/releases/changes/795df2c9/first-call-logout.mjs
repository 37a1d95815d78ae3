// Corrects 0.4.0: a session's first call survived a logout, and ran as the next user.
import { connect } from 'rserpool/browser';
import { handler } from 'rserpool/handler';

class Shop {
  pay(_, call) {
    return `charged ${call.meta['http.authorization']}`;
  }
}

const entries = new Map();
const localStorage = {
  [Symbol.toStringTag]: 'Storage',
  get length() {
    return entries.size;
  },
  key: (index) => [...entries.keys()][index] ?? null,
  getItem: (name) => entries.get(name) ?? null,
  setItem: (name, text) => entries.set(name, text),
  removeItem: (name) => entries.delete(name),
};

const route = handler(Shop, { pool: 'shop', key: '5e'.repeat(32), methods: ['pay'] });
let user = 'alice';
const shop = connect('http://localhost/shop', {
  timeoutMs: 60_000,
  headers: () => ({ authorization: user }),
  fetch(url, init) {
    // The user changes while the first request is in flight.
    if (user === 'alice') entries.clear();
    user = 'bob';
    return route(new Request(url, init));
  },
}).session({ storage: localStorage });
console.log(await shop.pay().catch((error) => error.code));
process.exit();
