import { setTimeout as sleep } from 'node:timers/promises';
import type { Call } from 'rserpool/rpc';
import { unfinished } from 'rserpool/rpc/browser';
import { testPool } from '../sctp-test-pool.ts';
import { describe, expect, test } from 'vitest';
import { App, appOf, itemsOf, key, type Send, url, World } from '../web-app.ts';
import { withNewKey } from '../calls-world.ts';

/** Delivers each response only when it has ended, and loses one frame with all behind it in that response. */
function losing(send: Send, framesBefore: number, onLoss: () => unknown): Send {
  let left = framesBefore;
  return async (to, init) => {
    const response = await send(to, init);
    const frames = (await response.text()).split(/(?<=\n\n)/);
    if (frames[0]?.includes('"miss"')) return new Response(frames[0], response);
    const kept = left < 0 ? frames : frames.slice(0, left);
    left -= frames.length;
    const body = async function* () {
      for (const frame of kept) yield Buffer.from(frame);
      if (kept.length < frames.length) await new Promise(setImmediate).then(onLoss);
    };
    return new Response(body(), response);
  };
}

describe.each([3, Infinity])('with %d instances', (instances) => {
  test.each(['retried', 'reloaded'])(
    'whichever frame is lost, a call that is %s has each effect once',
    async (way) => {
      let losses = 0;
      for (let lost = 0; lost === losses; lost++) {
        const { world, send, open, storage } = appOf(instances);
        const page = open({
          fetch: losing(send, lost, () => ++losses && way === 'reloaded' && page.close()),
        });
        let app = page.session({ storage });
        const persist = <T>(call: () => Promise<T>): Promise<T> =>
          call().catch((error: unknown) => {
            expect(error).toMatchObject({ code: 'closed' });
            app = open().session({ storage });
            return call();
          });
        const price = await persist(() => app.checkOut('good'));
        const words = await persist(() => itemsOf(app.ask(2)));
        expect(world.effects, `frame ${lost}`).toEqual([price, words.at(-1), words.length]);
        expect((await open().session({ storage }).view()).said).toEqual(words);
        expect([...storage.keys()]).toEqual([url]);
      }
      expect(losses).toBeGreaterThan(12);
    },
  );

  test('without a failure, no step or source runs twice', async () => {
    const { world, open } = appOf(instances);
    const words = await itemsOf(open().session().meter(5));
    expect([world.effects, world.acts, world.sources]).toEqual([['slow', ...words], 6, 1]);
  });

  test.each(['break', 'signal', 'signal and reload'])(
    'a reader who leaves by %s pays for what it has read',
    async (way) => {
      for (let limit = 1; limit <= 4; limit++) {
        const { world, open, storage } = appOf(instances);
        const [page, stop] = [open(), new AbortController()];
        const words: string[] = [];
        for await (const word of page.session({ storage }).ask(3, { signal: stop.signal })) {
          if (words.push(word) < limit) continue;
          if (way === 'break') break;
          stop.abort();
          if (way !== 'signal') await page.close();
          break;
        }
        const app = open().session({ storage });
        expect([await unfinished(app), (await app.view()).said]).toEqual([undefined, words]);
        expect(world.effects).toEqual([...words.slice(3), limit]);
      }
    },
  );
});

test('a reader who leaves learns that the call has failed meanwhile', async () => {
  const { open, storage } = appOf();
  const page = open();
  const words = page.session({ storage }).ask(3)[Symbol.asyncIterator]();
  await words.next();
  await page.close();
  await expect(words.return?.()).rejects.toMatchObject({ code: 'closed' });
  expect(await unfinished(open().session({ storage }))).toEqual({ method: 'ask', input: 3 });
});

test('a page finds its unfinished call, which keeps others from changing the state', async () => {
  const { world, open, storage } = appOf();
  const app = open().session({ storage });
  await app.add('tea');
  world.isDown = true;
  const error = await app.checkOut('good', { key: 'a' }).catch((thrown: unknown) => thrown);
  expect(error).toMatchObject({ code: 'unfinished' });
  expect(String(error)).not.toContain('password');
  world.isDown = false;
  const next = open().session({ storage });
  const copy = open().session({ from: await next.save() });
  expect(await unfinished(next)).toEqual({ method: 'checkOut', input: 'good' });
  await expect(next.add('cable')).rejects.toMatchObject({ code: 'unfinished' });
  await expect(next.checkOut('other')).rejects.toMatchObject({ code: 'unfinished' });
  expect((await next.view()).items).toEqual(['tea']);
  const price = await next.checkOut('good');
  expect([await copy.checkOut('good'), world.effects, await next.add('cable')]).toEqual([price, [price], 1]);
});

test('a call that is abandoned or refused is over, and the next one has new keys', async () => {
  const { world, open, storage } = appOf();
  const app = open().session({ storage });
  world.isDown = true;
  await expect(app.checkOut('good')).rejects.toMatchObject({ code: 'unfinished' });
  world.isDown = false;
  expect([[url, await app.save({ abandon: true })]]).toEqual([...storage]);
  for (const charges of [1, 2]) {
    await expect(app.checkOut('bad')).rejects.toMatchObject({ code: 'declined' });
    expect([world.ledger.size, await unfinished(app)]).toEqual([charges, undefined]);
  }
  const tokens = [await app.save(), await app.save(), await app.save({ fresh: true })];
  const keys = await Promise.all(tokens.map((from) => open().session({ from }).keyOf()));
  expect(keys.map((key) => key === keys[0])).toEqual([true, true, false]);
  const sealedAt = tokens.map((token) => Buffer.from(token.slice(3), 'base64url').readBigUInt64BE(20));
  expect(new Set(sealedAt).size).toBe(1);
});

test('a second reader takes the call over, and the first one is told', async () => {
  const { world, open, storage } = appOf();
  const first = open().session({ storage }).ask(3)[Symbol.asyncIterator]();
  const value: unknown = (await first.next()).value;
  const words = await itemsOf(open().session({ storage }).ask(3));
  await expect(first.next()).rejects.toMatchObject({ code: 'state-conflict' });
  expect([words[0], world.effects]).toEqual([value, [words.at(-1), words.length]]);
});

test('at whichever write the storage is full, the call fails and can be continued', async () => {
  for (let room = 0; ; room++) {
    const { world, open, storage } = appOf(1, { maxStateBytes: 200_000 });
    const app = open().session({ storage });
    await app.note('x'.repeat(100_000));
    storage.room = room;
    const outcome = await app.checkOut('good').catch((thrown: unknown) => thrown);
    if (typeof outcome === 'string') {
      expect(room).toBeGreaterThan(3);
      return;
    }
    expect(outcome).toMatchObject({ code: 'failed', message: 'checkOut: quota exceeded' });
    storage.room = Infinity;
    expect([await open().session({ storage }).checkOut('good')]).toEqual(world.effects);
  }
});

test('beside 500 kB of state, what is loaded and stored grows only with what is new', async () => {
  const { send, open, storage } = appOf(2, { maxStateBytes: 1_000_000 });
  await open().session({ storage }).note('x'.repeat(500_000));
  const length = { sent: 0, loaded: 0 };
  const counting: Send = async (to, init) => {
    const response = await send(to, init);
    length.sent += (init.body as string).length;
    length.loaded += (await response.clone().text()).length;
    return response;
  };
  const app = open({ fetch: counting }).session({ storage });
  storage.writtenLength = 0;
  const words = await itemsOf(app.ask(1_000));
  expect(length.sent).toBeLessThan(700_000);
  for (const item of 'abc') await app.add(item);
  expect(length.loaded).toBeLessThan(300_000);
  expect(storage.writtenLength).toBeLessThan(200_000);
  const whole = { items: ['a', 'b', 'c'], said: words, noteLength: 500_000 };
  expect(await open().session({ storage }).view()).toEqual(whole);
  expect(
    await open()
      .session({ from: await app.save() })
      .view(),
  ).toEqual(whole);
  expect(await app.keyOf()).not.toBe(await app.keyOf());
  await app.note('');
  await app.view();
  expect([...storage.keys()]).toEqual([url]);
});

test("an object's journal serves the same key again, but no other owner", async () => {
  let [quotes, user] = [0, 'first'];
  const service = {
    async pay(_: undefined, { step, context }: Call<World>) {
      const price = await step('quote', () => ++quotes);
      await step('charge', ({ key }) => context.act(key, price));
    },
  };
  const { world, open } = appOf<typeof service>(Infinity, { methods: ['pay'], owner: () => user }, service);
  const pool = open({ headers: () => Promise.resolve({ authorization: String(Math.random()) }) });
  world.isDown = true;
  await expect(pool.pay(undefined, { key: 'a' })).rejects.toMatchObject({ code: 'unfinished' });
  [world.isDown, user] = [false, 'second'];
  await expect(pool.pay(undefined, { key: 'a' })).rejects.toMatchObject({ code: 'wrong-owner' });
  user = 'first';
  await pool.pay(undefined, { key: 'a' });
  expect(world.effects).toEqual([1]);
});

test('tokens of a large state have its last change, and move between a handler and a pool', async () => {
  const options = { key, methods: ['add', 'note', 'keyOf'], maxStateBytes: 1_000_000, context: new World() };
  await using pool = await testPool(App, options);
  const own = pool.session();
  await own.note('x'.repeat(100_000));
  await own.add('a');
  const app = appOf(2, { ...options, pool: 'test' })
    .open()
    .session({ from: await own.save() });
  expect(await app.add('b')).toBe(2);
  const [from, fresh] = [await app.save(), await app.save({ fresh: true })];
  expect(await pool.session({ from }).add('c')).toBe(3);
  expect(await pool.session({ from: fresh }).add('c')).toBe(3);
  await app.add('c');
  expect(await pool.session({ from: await app.save() }).keyOf()).toBe(await app.keyOf());
});

test("a stream that is left may take longer to end than a call's timeout", async () => {
  let bills = 0;
  const service = {
    async *read(_: undefined, { step }: Call) {
      try {
        yield await step('first', () => 1);
      } finally {
        await step('bill', () => sleep(50).then(() => bills++));
      }
    },
  };
  const pool = appOf<typeof service>(1, { methods: ['read'], owner: () => 'ada' }, service).open({
    timeoutMs: 1,
  });
  expect([await itemsOf(pool.read(undefined, withNewKey()), 1), bills]).toEqual([[1], 1]);
});
