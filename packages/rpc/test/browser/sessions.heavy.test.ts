import { once } from 'node:events';
import { createServer } from 'node:http';
import type { AddressInfo } from 'node:net';
import { serverName } from '@rserpool/wire';
import { connect } from 'rserpool/rpc/browser';
import { type Call, CallError, handler, nodeListener } from 'rserpool/rpc/handler';
import { expect, expectTypeOf, onTestFinished, test, vi } from 'vitest';
import { requestType } from '../../src/browser/protocol.ts';
import { App, appOf, itemsOf, key, type Send, url } from '../web-app.ts';

const owner = (call: Call) => call.meta['http.authorization'];
const as = (authorization: string) => ({ headers: new Headers({ authorization }) });

test('all who open one entry share its session, also at the same time', async () => {
  const { open, storage } = appOf();
  const sessions = [open(), open(), open()].map((page) => page.session({ storage }));
  expect(await Promise.all([...sessions, ...sessions].map((app) => app.add('tea')))).toEqual([
    1, 2, 3, 4, 5, 6,
  ]);
});

test("without a common lock, a call fails rather than overwrite another's change", async () => {
  const { open, send, storage } = appOf();
  const other = open().session({
    storage: { getItem: (name) => storage.getItem(name), setItem: storage.setItem.bind(storage) },
  });
  await other.add('first');
  const app = open({ fetch: (...request) => other.add('other').then(() => send(...request)) }).session({
    storage,
  });
  await expect(app.add('lost')).rejects.toMatchObject({ code: 'state-conflict' });
  await app.view();
  expect((await other.view()).items).toEqual(['first', 'other', 'other']);
});

test('removing the entry ends its open and waiting calls, and nothing comes back', async () => {
  const { open, storage, world } = appOf();
  const app = open().session({ storage });
  await app.add('medicine');
  const reader = app.ask(3)[Symbol.asyncIterator]();
  await reader.next();
  const waiting = app.add('more medicine');
  storage.removeItem(url);
  const next = open().session({ storage }).add('tea');
  await expect(waiting).rejects.toMatchObject({ code: 'closed' });
  await expect(reader.next()).rejects.toMatchObject({ code: 'closed' });
  expect([await next, await app.view(), storage.size, world.acts]).toMatchObject([
    1,
    { items: ['tea'], said: [] },
    1,
    0,
  ]);
});

test.each([true, false])(
  "a program's own store with one text keeps working (readable: %s)",
  async (isReadable) => {
    const { open } = appOf(1, { maxStateBytes: 200_000 });
    let text: string | null = null;
    const app = open().session({
      storage: { getItem: () => (isReadable ? text : null), setItem: (_, value) => void (text = value) },
    });
    await app.note('x'.repeat(100_000));
    expect([await app.add('a'), await app.add('b'), await open().session({ from: text }).add('c')]).toEqual([
      1, 2, 3,
    ]);
    await expect(app.checkOut('good')).rejects.toThrow('keeps entries by their names');
    expect(await app.add('c')).toBe(3);
  },
);

test.each([0, 100_000])('a session with %d bytes belongs to the first owner who calls it', async (length) => {
  const { open, storage } = appOf(2, { owner, maxStateBytes: 200_000 });
  const [visitor, first, second] = [open(), open(as('first')), open(as('second'))];
  await visitor.session({ storage }).note('x'.repeat(length));
  await visitor.session({ storage }).add('tea');
  const from = await visitor.session({ storage }).save();
  expect((await first.session({ storage }).view()).items).toEqual(['tea']);
  await first.session({ storage }).add('mug');
  const withoutChange = `s1.${(await first.session({ storage }).save()).split('.')[1]}`;
  for (const app of [
    visitor.session({ storage }),
    second.session({ storage }),
    second.session({ from: withoutChange }),
  ]) {
    await app.save({ abandon: true });
    await expect(app.view()).rejects.toMatchObject({ code: 'wrong-owner' });
    await expect(itemsOf(app.ask(1))).rejects.toMatchObject({ code: 'wrong-owner' });
  }
  expect(await first.session({ storage }).add('spoon')).toBe(3);
  for (const options of [{}, { key: 'a' }]) {
    const keys = await Promise.all(
      [first, first, second, visitor].map((page) => page.session({ from }).keyOf(undefined, options)),
    );
    expect([keys[0] === keys[1], new Set(keys).size]).toEqual([true, 3]);
  }
});

test.each([
  [{ owner: () => ({ id: 1 }) as never }, "'owner' must return a string"],
  [{ owner, around: (call: Call) => call.key }, "'call.key' depends on the owner"],
])('a program that would mix owners up fails: %#', async (options, text) => {
  const log = vi.fn();
  await expect(
    appOf(1, { ...options, log })
      .open()
      .session()
      .view(),
  ).rejects.toMatchObject({ code: 'failed' });
  expect(JSON.stringify(log.mock.calls)).toContain(text);
});

test('a page tries again when a relay is full or down, and says so', async () => {
  const { open, send } = appOf<{ pay(): number }>(1, { methods: ['pay'], once: ['pay'] }, { pay: () => 1 });
  const full = new Response('{"full":true,"error":{"message":"full"}}\n', {
    headers: { 'content-type': 'application/vnd.rserpool.frames' },
  });
  const onReconnect = vi.fn();
  expect(await open({ onReconnect, fetch: vi.fn(send).mockResolvedValueOnce(full) }).pay()).toBe(1);
  expect(onReconnect.mock.calls).toMatchObject([
    [true, { message: 'full' }],
    [false, undefined],
  ]);
  await expect(
    open({ timeoutMs: 1, fetch: () => Promise.reject(new Error('offline')) }).pay(),
  ).rejects.toThrow('offline');
});

test('a proxy that delivers only whole responses holds up no item for ever, and restarts nothing', async () => {
  let runs = 0;
  const service = {
    async *follow(_: undefined, { signal }: Call) {
      yield ++runs;
      await once(signal, 'abort');
    },
  };
  const { open, send } = appOf<typeof service>(3, { methods: ['follow'] }, service);
  const buffering: Send = (...request) =>
    send(...request).then(async (response) => new Response(await response.text(), response));
  expect([await itemsOf(open({ fetch: buffering, silenceTimeoutMs: 10 }).follow(), 1), runs]).toEqual([
    [1],
    1,
  ]);
});

test.each([
  [200, { origin: 'http://localhost' }],
  [200, { origin: 'https://shop.example', 'sec-fetch-site': 'same-origin' }],
  [200, { origin: 'https://shop.example', 'x-forwarded-host': 'shop.example' }],
  [200, { origin: 'tauri://localhost' }],
  [403, { origin: 'tauri://other' }],
  [403, { origin: 'null' }],
  [403, { origin: 'http://localhost:81' }],
  [403, { origin: 'https://other.shop.example', 'sec-fetch-site': 'same-site' }],
  [403, { origin: 'http://rebound.example', host: 'rebound.example', 'sec-fetch-site': 'same-origin' }],
  [415, { 'content-type': `text/plain; ${requestType}` }],
])('a handler answers %d to %o', async (status, headers) => {
  const { send } = appOf(1, { origins: ['tauri://localhost/'] });
  const response = await send(`${url}/view`, {
    method: 'POST',
    headers: { 'content-type': requestType, ...headers },
    body: '{"run":""}',
  });
  expect(response.status).toBe(status);
});

test('a handler says that a request has lost its body', async () => {
  const route = handler(App, { pool: 'app', key, methods: ['add'] });
  const response = await route(
    new Request(`${url}/add`, { method: 'POST', headers: { 'content-type': requestType } }),
  );
  expect([response.status, await response.text()]).toEqual([415, expect.stringContaining('got no body')]);
});

test('a handler says what its options lack', async () => {
  expect(() => handler(App, { methods: ['add'] } as never)).toThrow('pool');
  expect(() => handler(App, { pool: 'app' } as never)).toThrow('methods');
  await expect(appOf(1, { key: undefined, environment: false }).open().session().view()).rejects.toThrow(
    'RSERPOOL_KEY',
  );
});

test.each([false, true])(
  'a handler serves node:http with the types of its methods (wrapped: %s)',
  async (isWrapped) => {
    const route = handler(App, { pool: 'app', key, methods: ['add'] });
    const server = createServer(nodeListener(isWrapped ? (request) => route(request) : route)).listen(
      0,
      '127.0.0.1',
    );
    onTestFinished(() => server.close().closeAllConnections());
    await once(server, 'listening');
    const app = connect<typeof route>(`http://127.0.0.1:${(server.address() as AddressInfo).port}/api`, {
      timeoutMs: Infinity,
    }).session();
    const address = `http://127.0.0.1:${(server.address() as AddressInfo).port}/api/add`;
    const requests = [
      {},
      { method: 'OPTIONS' },
      { method: 'POST' },
      { method: 'POST', headers: { origin: 'https://other.example' } },
    ];
    const answers = await Promise.all(requests.map((request) => fetch(address, request)));
    expect(answers.map(({ status }) => status)).toEqual([405, 204, 415, 403]);
    expectTypeOf(app).not.toHaveProperty('view');
    await expect(app.add('x'.repeat(2_000_000))).rejects.toMatchObject({ code: 'invalid-argument' });
    expect([await app.add('a'), await app.add('b')]).toEqual([1, 2]);
  },
);

test('a call with a long result uses up its key', async () => {
  class Reports {
    order(_: undefined, call: Call): string {
      return call.key.padEnd(500_000);
    }
  }
  const reports = appOf<typeof Reports>(1, { methods: ['order'] }, Reports)
    .open()
    .session();
  expect((await reports.order()).trim()).not.toBe((await reports.order()).trim());
});

test("a page does not learn a host's name from an inner call's timeout", async () => {
  const service = {
    get: () => Promise.reject(new CallError('timeout', `server ${serverName(1, 'db-3')} has not answered`)),
  };
  const pool = appOf<typeof service>(1, { methods: ['get'] }, service).open();
  await expect(pool.get()).rejects.toMatchObject({ code: 'timeout', message: 'get: no server has answered' });
});

test("a session leaves a program's entries with similar names alone", async () => {
  const { open, storage } = appOf();
  const names = ['#', '#0', '#1', '#a', '#b', '#id', '#left'].map((end) => `cart${end}`);
  for (const name of names) storage.setItem(name, name);
  const app = open().session({ storage, name: 'cart' });
  await app.note('x'.repeat(5_000));
  await app.checkOut('good');
  expect(names.map((name) => storage.getItem(name))).toEqual(names);
});

test('words that come at once share segments, and arrive while their source is quiet', async () => {
  const words = Array.from({ length: 200 }, (_, index) => index);
  async function* burst(): AsyncGenerator<number> {
    yield* words;
    await new Promise(() => undefined);
  }
  class Talk {
    async *say(_: undefined, call: Call): AsyncGenerator<number> {
      yield* call.stream('model', burst);
    }
  }
  const { open, storage } = appOf<typeof Talk>(1, { methods: ['say'] }, Talk);
  const reader = open().session({ storage }).say()[Symbol.asyncIterator]();
  for (const value of words) expect(await reader.next()).toEqual({ done: false, value });
  expect(storage.size).toBeLessThan(20);
});
