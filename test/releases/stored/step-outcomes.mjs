// node step-outcomes.mjs          prints browser storage entries whose journals have start times, required steps and marks
// node step-outcomes.mjs FILE     resumes those under `stored` in the file, and prints the results, the steps that ran and the servers' warnings
// The records up to 0.8.0 also have placeholders and error classes, which `rserpool/rpc` reads but does not write.
// The records depend on these names and inputs, so they never change.
import { readFileSync } from 'node:fs';
import { CallError } from 'rserpool/rpc';
import { clearSession, connect, unfinished } from 'rserpool/rpc/browser';
import { handler } from 'rserpool/rpc/handler';

const file = process.argv[2];
const isSaving = file === undefined;
/** The calls start at a fixed time, and are resumed an hour later. */
const startMs = Date.UTC(2027, 0, 1) + (isSaving ? 0 : 3_600_000);
Date.now = () => startMs + Math.floor(performance.now());

const executed = [];
const logged = [];

class Declined extends CallError {
  constructor(reason) {
    super('declined', 'the card was declined', { data: { attempts: 2 } });
    this.reason = reason;
    Object.defineProperty(this, 'card', { value: '4242' });
  }

  advice() {
    return `${this.card} is ${this.reason}`;
  }
}

function step(call, name, work, options) {
  const run = ({ key }) => {
    executed.push(`${name} ${key}`);
    return work();
  };
  return call.step(name, run, options);
}

function lastStep(call, options) {
  const work = () => {
    if (isSaving) throw new Error('interrupted');
    return 'done';
  };
  return step(call, 'last', work, options);
}

class Order {
  count = 0;

  add() {
    return ++this.count;
  }

  async startTime(keyTtlMs, call) {
    return lastStep(call, { keyTtlMs });
  }

  async placeholder(isRead, call) {
    const mail = await step(call, 'mail', () => ({ id: 7, cancel() {} }));
    await lastStep(call);
    return isRead ? mail.id : typeof mail;
  }

  async errorClass(_, call) {
    const error = await step(call, 'charge', () => Promise.reject(new Declined('expired'))).catch(
      (error) => error,
    );
    await lastStep(call);
    return [
      error instanceof Declined && error.advice(),
      error.code,
      error.data,
      Object.keys(error).includes('card'),
    ];
  }

  /** The first run refunds, and then has a bug. A later run must not leave the refund out. */
  async required(skipsRefund, call) {
    await step(call, 'charge', () => 1);
    if (isSaving || !skipsRefund) await step(call, 'refund', () => 1);
    if (isSaving) throw new TypeError('a bug');
    return lastStep(call);
  }
}

/** The browser client writes further entries into what it recognises as a Web Storage. */
class Storage {
  constructor(entries = {}) {
    this.entries = new Map(Object.entries(entries));
  }

  getItem = (name) => this.entries.get(name) ?? null;
  setItem = (name, text) => this.entries.set(name, text);
  removeItem = (name) => this.entries.delete(name);
  key = (index) => [...this.entries.keys()][index] ?? null;

  get length() {
    return this.entries.size;
  }

  get [Symbol.toStringTag]() {
    return 'Storage';
  }
}

function open(storage) {
  const route = handler(Order, {
    pool: 'orders',
    key: '5e'.repeat(32),
    methods: ['add', 'startTime', 'placeholder', 'errorClass', 'required'],
    log: (_, event) => logged.push(event),
  });
  const fetch = (url, init) => route(new Request(url, init));
  return connect('http://localhost/api/orders', { timeoutMs: 100_000, fetch }).session({
    storage,
    name: 'order',
  });
}

const calls = {
  'a start time within keyTtlMs': (order) => order.startTime(7_200_000),
  'a start time beyond keyTtlMs': (order) => order.startTime(60_000),
  'a required step that is replayed': (order) => order.required(false),
  'a required step that is skipped': (order) => order.required(true),
  'the mark of a retry': (order) => order.startTime().catch(() => order.startTime()),
};

async function save(call) {
  const storage = new Storage();
  await call(open(storage)).catch((error) => {
    if (!error.unfinished) throw error;
  });
  return Object.fromEntries(storage.entries);
}

/** A session that the application has stored itself gets an empty `#id`. */
async function saveImported() {
  const first = open();
  await first.add();
  const storage = new Storage({ order: await first.save() });
  await open(storage).add();
  return Object.fromEntries(storage.entries);
}

async function resume(entries) {
  const storage = new Storage(entries);
  const order = open(storage);
  const call = await unfinished(order);
  const result = await (call?.resume() ?? order.add()).catch(({ code }) => ({ code }));
  clearSession(order);
  return {
    method: call?.method,
    ageHours: call && Math.round(call.ageMs / 3_600_000),
    result,
    executed: executed.splice(0),
    logged: [...new Set(logged.splice(0))].sort(),
    afterLogout: [...storage.entries.keys()],
  };
}

const output = {};
if (isSaving) {
  for (const [name, call] of Object.entries(calls)) output[name] = await save(call);
  output['an empty id'] = await saveImported();
} else {
  const { stored } = JSON.parse(readFileSync(file, 'utf8'));
  for (const [name, entries] of Object.entries(stored)) output[name] = await resume(entries);
}
process.stdout.write(JSON.stringify(output), () => process.exit());
