// Right programs whose streams run more than once. An early check for divergence must not change their results.
import { createHash } from 'node:crypto';
import { once } from 'node:events';
import { createServer } from 'node:http';
import { Registrar, serve as olderServe, connect as olderConnect } from 'rserpool';
import { CallError, connect, serve } from 'rserpool/rpc';
import { connect as connectPage } from 'rserpool/rpc/browser';
import { handler, nodeListener } from 'rserpool/rpc/handler';

const key = '5a'.repeat(32);
const quiet = { log() {}, environment: false };
const registrar = await Registrar.start({ ...quiet, asap: 'tcp://127.0.0.1:0', enrp: 'tcp://127.0.0.1:0' });
const network = { ...quiet, registrars: [registrar.asapAddress], transport: 'tcp' };
const timeoutMs = 120_000;
const range = (from, to) => Array.from({ length: to - from }, (_, index) => from + index);
const methodsOf = (service) =>
  Object.getOwnPropertyNames(service.prototype ?? service).filter((name) => name !== 'constructor');

// A handler awaits `crashAt(n)` before item n. If a crash is planned there, that run never continues,
// and the reader crashes the server when it has n items. So each failover is at an exact position.
let planned = new Set();
const stalledRuns = [];
const crashAt = (position) => planned.has(position) && new Promise((_, fail) => stalledRuns.push(fail));
async function* positions(from, to) {
  for (const position of range(from, to)) {
    await crashAt(position);
    yield position;
  }
}

let pools = 0;
async function startPool(service, { server: options, client: clientOptions, isOlder } = {}) {
  const name = `pool-${++pools}`;
  const all = { ...network, key, signals: false, methods: methodsOf(service), ...options };
  const start = () => (isOlder ? olderServe : serve)(name, service, all);
  let server = await start();
  const client = (isOlder ? olderConnect : connect)(name, { ...network, timeoutMs, ...clientOptions });
  return {
    kind: 'node',
    client,
    async crash() {
      const last = server;
      server = await start();
      await last.abort();
    },
    async close() {
      await client.close();
      await server.abort();
    },
  };
}

async function startWebApp(service, { server: options } = {}) {
  const all = { log() {}, pool: 'web', key, methods: methodsOf(service), ...options };
  const start = () => nodeListener(handler(service, all));
  let listener = start();
  const http = createServer((request, response) => listener(request, response)).listen(0, '127.0.0.1');
  await once(http, 'listening');
  return {
    kind: 'page',
    client: connectPage(`http://127.0.0.1:${http.address().port}/api`, { timeoutMs }),
    crash() {
      listener = start();
      http.closeAllConnections();
    },
    close() {
      http.close();
      http.closeAllConnections();
    },
  };
}

async function read(app, title, open, { crashes = [], breakAt, afterItem } = {}) {
  planned = new Set(crashes);
  const hash = createHash('sha256');
  let count = 0;
  let outcome = 'ok';
  try {
    for await (const item of open()) {
      hash.update(item instanceof Uint8Array ? item : JSON.stringify([item]));
      if (planned.delete(++count)) await app.crash();
      await afterItem?.(count);
      if (count === breakAt) break;
    }
  } catch (error) {
    outcome = error.code ?? error.message;
  }
  console.log(`${app.kind}, ${title}: ${count} items, ${hash.digest('hex').slice(0, 12)}, ${outcome}`);
}

let runs = 0;
let outages = new Set();
const feeds = {
  async *rows(count) {
    for await (const id of positions(0, count)) yield { id, at: new Date(id * 1e11), text: 'é😀' };
  },
  async *blanks(count) {
    for await (const id of positions(0, count)) yield [undefined, null, '', new Uint8Array()][id % 4];
  },
  async *blocks(count) {
    for await (const id of positions(0, count)) yield Buffer.alloc(id % 5 ? 8_200 : 3, id);
  },
  async *skipping(count, { received }) {
    yield* positions(received, count);
  },
  // As in a rolling deploy: only one of two versions of the handler skips.
  async *sometimesSkipping(count, call) {
    yield* positions(runs++ % 2 ? call.received : 0, count);
  },
  async *flaky(count) {
    for await (const id of positions(0, count)) {
      if (outages.delete(id)) throw new CallError('busy', 'Try again.');
      yield id;
    }
  },
  async *flakySkipping(count, { received }) {
    for await (const id of positions(received, count)) {
      if (outages.delete(id)) throw new CallError('busy', 'Try again.');
      yield id;
    }
  },
};

class Reader {
  words = 0;
  ending = 'sad';
  async *count(count) {
    for await (const _ of positions(0, count)) yield ++this.words;
  }
  async *answer(count, call) {
    yield await call.step('bill', () => 'billed');
    for await (const word of call.stream('words', ({ parts }) => positions(parts.length + 1, count))) {
      this.words++;
      yield word;
    }
  }
  // A page's stream runs ahead. Items that its reader has not consumed may differ in the next run.
  async *story(count) {
    for (const id of range(0, count)) yield id < 3 ? id : this.ending;
  }
  setEnding(ending) {
    this.ending = ending;
  }
  total() {
    return this.words;
  }
}

async function retry(_, next) {
  for (;;) {
    try {
      return await next();
    } catch (error) {
      if (error.code !== 'busy') throw error;
    }
  }
}

for (const start of [startPool, startWebApp]) {
  let app = await start(feeds);
  await read(app, 'around powers of two', () => app.client.rows(40), { crashes: [1, 2, 3, 8, 17] });
  await read(app, 'empty items', () => app.client.blanks(12), { crashes: [1, 5] });
  await read(app, 'large blocks', () => app.client.blocks(140), { crashes: [64, 65, 130] });
  await read(app, 'skipping', () => app.client.skipping(20), { crashes: [3, 8] });
  for (const first of [0, 1]) {
    runs = first;
    await read(app, `every other run skips (${first})`, () => app.client.sometimesSkipping(40), {
      crashes: [3, 9, 20],
    });
  }
  await app.close();

  app = await start(feeds, { server: { mapItems: ({ id }) => (id % 2 ? undefined : id) } });
  await read(app, 'mapItems drops items', () => app.client.rows(400), {
    afterItem: (n) => n === 5 && app.crash(),
  });
  await app.close();

  app = await start(Reader);
  for (const method of ['count', 'answer']) {
    for (const breakAt of [undefined, 8]) {
      const session = app.client.session();
      await read(app, `${method}${breakAt ? ' with break' : ''}`, () => session[method](12), {
        crashes: [2, 5],
        breakAt,
      });
      console.log(`  state: ${await session.total()}`);
    }
  }
  if (app.kind === 'page') {
    const session = app.client.session();
    const afterItem = (n) => n === 2 && session.setEnding('happy');
    await read(app, 'unread items change', () => session.story(20), { afterItem, breakAt: 3 });
  }
  await app.close();
}

const retrying = await startPool(feeds, { client: { around: retry } });
for (const method of ['flaky', 'flakySkipping']) {
  outages = new Set([0, 1, 4, 7, 16]);
  await read(retrying, `a hook retries ${method}`, () => retrying.client[method](24), { crashes: [5, 18] });
}
await retrying.close();

// After a checkpoint, the next run does not start at the first item.
class Export {
  next = 0;
  async *rows(count, call) {
    for await (const id of positions(this.next, count)) {
      yield id;
      this.next = id + 1;
      if (this.next % 6 === 0) await call.checkpoint();
    }
  }
}
const older = await startPool(Export, { isOlder: true });
await read(older, 'checkpoints', () => older.client.session().rows(24), { crashes: [3, 9, 12, 17] });
await older.close();
await registrar.stop();
for (const fail of stalledRuns) fail(new Error('This server has crashed.'));
