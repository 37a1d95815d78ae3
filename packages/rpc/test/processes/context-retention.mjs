// Makes requests with an object in their async context, and prints the names of those whose object is never collected.
// Needs --expose-gc. The argument is the transport.
import { AsyncLocalStorage } from 'node:async_hooks';
import { setTimeout as sleep } from 'node:timers/promises';
import { PoolElement, PoolUser } from 'rserpool';
import { Registrar, connect, serve, silent } from 'rserpool/rpc';
import { connect as connectBrowser } from 'rserpool/rpc/browser';
import { handler } from 'rserpool/rpc/handler';

const storage = new AsyncLocalStorage();
const requests = [];

function request(name, work) {
  const store = { name };
  requests.push(new WeakRef(store));
  return storage.run(store, work);
}

class Counter {
  count = 0;
  async add(_, call) {
    return (this.count += await call.step('one', () => 1));
  }
}

const common = { transport: process.argv[2], environment: false };
const registrar = await Registrar.start({ ...common, asap: '127.0.0.1:0', enrp: '127.0.0.1:0', log: silent });
const network = { ...common, registrars: [registrar.asapAddress] };
const patient = { timeoutMs: 60_000, silenceTimeoutMs: 60_000 };
const service = {
  methods: ['add'],
  key: 'ab'.repeat(32),
  around: (_, next) => request('hook', next),
};

const first = await serve('counters', Counter, { ...network, ...service });
const session = connect('counters', { ...network, ...patient, log: silent }).session();
await request('first call', () => session.add());
await request('second call', () => session.add());
await serve('counters', Counter, { ...network, ...service });
await first.abort();
await request('call after a failover', () => session.add());

let lazyClient;
await request('request that creates a client', () => {
  lazyClient = connect('counters', { ...network, ...patient });
  return lazyClient.session().add();
});

let route;
const page = connectBrowser('http://localhost/api', {
  ...patient,
  async fetch(url, init) {
    const { text, headers } = await request('HTTP request', async () => {
      route ??= handler(Counter, { ...service, pool: 'counters' });
      const response = await route(new Request(url, { ...init, signal: null }));
      return { text: await response.text(), headers: [...response.headers] };
    });
    return new Response(text, { headers });
  },
}).session();
await new Response('loads fetch outside of any request').text();
await page.add();

await PoolElement.register({
  ...network,
  pool: 'echo',
  commits: false,
  async serve(served) {
    for await (const { data } of served) await request('reply', () => served.send(data));
  },
});
const user = new PoolUser(network);
await request('first session', async () =>
  (await user.openSession('echo', { commits: false, timeoutMs: 60_000 })).close(),
);
const shared = await user.openSession('echo', { commits: false, timeoutMs: 60_000 });
await request('request on a shared session', () => shared.request('hello'));

const retained = () => requests.flatMap((reference) => reference.deref()?.name ?? []);
for (let round = 0; round < 100 && retained().length > 0; round++) {
  await sleep(50);
  globalThis.gc();
}
console.log(
  JSON.stringify({
    retained: retained(),
    counts: [await session.add(), await lazyClient.session().add(), await page.add()],
  }),
);
process.exit(0);
