// node journals.mjs          prints tokens and browser storage entries, most with the journal of an unfinished call
// node journals.mjs FILE     continues those under `stored` in the file, and prints the results and the steps' idempotency keys
// node journals.mjs FILE --resume   the same, but with `resume()` for the calls in browser storage
// The records depend on these names and inputs, so they never change.
import { readFileSync } from 'node:fs';
import { CallError, connect, Registrar, serve, silent } from 'rserpool/rpc';
import * as browser from 'rserpool/rpc/browser';
import { handler } from 'rserpool/rpc/handler';

const file = process.argv[2];
const isSaving = file === undefined;
/** The name and idempotency key of each step that has run. */
const executed = [];

/** The records have real times, and by default no step is repeated after 24 hours. */
const stepOptions = { keyTtlMs: Infinity };

function step(call, name, work) {
  const run = (running) => {
    executed.push(`${name} ${running.key}`);
    return work(running);
  };
  return call.step(name, run, stepOptions);
}

function interruptIfSaving() {
  if (isSaving) throw new Error('interrupted');
}

class Order {
  note = '';
  receipts = [];

  write(length) {
    this.note += 'x'.repeat(length);
  }

  view() {
    return { noteLength: this.note.length, receipts: this.receipts };
  }

  async pay({ cents }, call) {
    const quote = await step(call, 'quote', () => ({ cents: BigInt(cents), until: new Date(1.8e12) }));
    const coupon = await step(call, 'coupon', () => {
      throw new CallError('expired', 'too late');
    }).catch(({ code }) => code);
    const receipt = await step(call, 'charge', (parent) => {
      interruptIfSaving();
      return bank.charge(cents, { parent });
    });
    this.receipts.push(receipt);
    return [String(quote.cents + 1n), quote.until.toISOString(), coupon, receipt];
  }

  async *ask(question, call) {
    async function* answer({ parts, key }) {
      executed.push(`answer after ${parts.length} parts ${key}`);
      for (let index = parts.length; index < 4; index++) {
        if (index === 2) interruptIfSaving();
        yield `${question} ${index}`;
      }
    }
    yield* call.stream('answer', answer, stepOptions);
    this.receipts.push(await step(call, 'bill', ({ key }) => key));
  }
}

/** The browser client writes further entries into what it recognises as a Web Storage. */
class Storage extends Map {
  getItem = (name) => this.get(name) ?? null;
  setItem = (name, text) => this.set(name, text);
  removeItem = (name) => this.delete(name);

  get [Symbol.toStringTag]() {
    return 'Storage';
  }
}

let loggedInUser;
const registrar = await Registrar.start({ asap: '127.0.0.1:0', enrp: '127.0.0.1:0', log: silent });
const timeoutMs = 100_000;
const network = { registrars: [registrar.asapAddress], log: silent, timeoutMs };
const options = {
  key: '5e'.repeat(32),
  log: silent,
  methods: ['write', 'view', 'pay', 'ask'],
  maxStateBytes: 200_000,
  owner: () => loggedInUser,
};
await serve('bank', { charge: (_, call) => call.key }, { ...network, methods: ['charge'] });
await serve('orders', Order, { ...network, ...options });
const bank = connect('bank', network);
const orders = connect('orders', network);
const route = handler(Order, { ...options, pool: 'orders' });
const pages = browser.connect('http://localhost/api/orders', {
  timeoutMs,
  fetch: (url, init) => route(new Request(url, init)),
});

/** Each kind of client opens a session from what it has stored, or else a new one. */
const clients = {
  token(from) {
    const order = orders.session({ from });
    return { order, save: () => order.save() };
  },
  'browser token'(from) {
    const order = pages.session({ from });
    return { order, save: () => order.save() };
  },
  'browser storage'(entries = {}) {
    const storage = new Storage(Object.entries(entries));
    return { order: pages.session({ storage }), save: () => Object.fromEntries(storage) };
  },
};

const pay = (order) => order.pay({ cents: 5 });
const payWithKey = (order) => order.pay({ cents: 5 }, { key: 'order-1' });
async function ask(order) {
  const words = [];
  for await (const word of order.ask('why')) words.push(word);
  return words;
}

const situations = {
  'between calls': { call: pay, isIdle: true },
  'between calls, with a key and an owner': { call: payWithKey, isIdle: true, owner: 'ada' },
  'in a call': { call: pay },
  'in a call with a key': { call: payWithKey },
  'in a call with an owner': { call: pay, owner: 'ada' },
  'in a call with a large state': { call: pay, noteLength: 70_000, only: 'browser storage' },
  'in a stream': { call: ask },
};

async function save(open, { call, isIdle, noteLength = 3 }) {
  const session = open();
  await session.order.write(noteLength);
  try {
    if (!isIdle) await call(session.order);
  } catch (error) {
    if (error.code !== 'unfinished') throw error;
  }
  return session.save();
}

async function resume(open, { call }, stored) {
  const { order } = open(stored);
  const unfinished = open === clients['browser storage'] ? await browser.unfinished(order) : undefined;
  const usesResume = unfinished && process.argv.includes('--resume');
  const result = await call(usesResume ? { [unfinished.method]: () => unfinished.resume() } : order);
  const state = await order.view();
  loggedInUser = 'bob';
  const ofOtherUser = open(stored).order;
  const otherUserSees = await ofOtherUser.view().catch(({ code }) => code);
  return { unfinished, result, executed: executed.splice(0), state, otherUserSees };
}

const { stored } = isSaving ? {} : JSON.parse(readFileSync(file, 'utf8'));
const output = {};
for (const [client, open] of Object.entries(clients))
  for (const [when, situation] of Object.entries(situations)) {
    if (situation.only && situation.only !== client) continue;
    const name = `${client} ${when}`;
    loggedInUser = situation.owner;
    output[name] = isSaving ? await save(open, situation) : await resume(open, situation, stored[name]);
  }
process.stdout.write(JSON.stringify(output), () => process.exit());
