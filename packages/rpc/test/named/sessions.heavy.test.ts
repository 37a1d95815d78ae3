import { Readable } from 'node:stream';
import { setTimeout as sleep } from 'node:timers/promises';
import { abandon, type Call, CallError, saveSession, unfinished } from 'rserpool/rpc';
import { testPool } from 'rserpool/rpc/testing';
import { describe, expect, test } from 'vitest';
import { all, failureOf, servedPool } from '../calls-world.ts';
import { HeldStep, readAll, verdictOf } from '../steps/stop-support.ts';
import { accountPool, as, Ticket } from './accounts.ts';
import { MemoryStore } from './memory-store.ts';

describe('a named session', () => {
  test('is continued by another client, and belongs to its id', async () => {
    const { open, replace } = await accountPool();
    await open().add('tea');
    await replace('abort');
    expect([await open().add('milk'), await open({}, 'a2').read()]).toEqual([2, []]);
  });

  test('takes one round trip to the store for a read, and two for a change', async () => {
    const { open, store } = await accountPool();
    const account = open();
    expect(await store.costOf(() => account.read())).toEqual([1, 0]);
    expect(await store.costOf(() => account.add('tea'))).toEqual([1, 1]);
    expect(await store.costOf(() => account.read())).toEqual([1, 0]);
  });

  test('keeps the order of calls that are not awaited', async () => {
    const account = (await accountPool()).open();
    const answers = await Promise.all([account.pay('a'), account.add('b'), account.read(), account.add('c')]);
    expect(answers).toEqual(['paid a', 2, ['a', 'b'], 3]);
  });

  test('lets a call that has timed out commit before the next one', async () => {
    const { open, during } = await accountPool();
    const [account, slow, stop] = [open(), new HeldStep(), new AbortController()];
    during['addSlowly'] = slow.run as never;
    const failure = failureOf(account.addSlowly('a', { signal: stop.signal }));
    await slow.started();
    stop.abort();
    const orders = account.read();
    await sleep(30);
    slow.end();
    expect([await failure, await orders]).toEqual([['aborted', true], ['a']]);
  });

  test('is not begun by a read, even if a default varies', async () => {
    const { newClient } = await servedPool(Ticket);
    const store = new MemoryStore();
    const ticket = newClient({ store }).session({ id: 't' });
    await ticket.read();
    expect(store.written).toEqual([]);
    expect(await ticket.read(undefined, { key: 'open' })).toBe(await ticket.read());
  });

  test('stores a stream without steps once, and the parts of a source in batches', async () => {
    const { open, store } = await accountPool();
    const account = open();
    expect(await store.costOf(() => all(account.count(200)))).toEqual([1, 1]);
    const [, writes] = await store.costOf(async () =>
      expect(await all(account.talk(1_000))).toHaveLength(1_000),
    );
    expect(writes).toBeLessThan(100);
    expect(await account.read()).toHaveLength(201);
  });

  test('commits a stream up to the item at which its reader leaves', async () => {
    const { open } = await accountPool();
    expect([await readAll(open().count(9), 2), await open().read()]).toEqual([
      [1, 2],
      ['1', '2'],
    ]);
  });

  test('is deleted by a call that succeeds', async () => {
    const { open, store } = await accountPool();
    const account = open();
    await account.add('tea');
    expect([await failureOf(account.forget(true)), await account.read()]).toEqual([['kept', false], ['tea']]);
    await account.forget();
    expect(JSON.parse(store.entries.get('Pool/a1')?.value ?? '')).toMatchObject({ state: null });
    expect([await account.read(), await account.add('milk')]).toEqual([[], 1]);
  });

  test('refuses a repeated key at any holder, also after many other changes', async () => {
    const { open, runs } = await accountPool();
    const account = open();
    await account.pay('tea', { key: 'event 1' });
    for (let number = 2; number < 100; number++) await account.add('more', { key: `event ${number}` });
    expect(await failureOf(open().pay('tea', { key: 'event 1' }))).toEqual(['duplicate-key', true]);
    expect([runs.length, (await account.read()).length]).toEqual([2, 99]);
  });

  test('has idempotency keys of its own for a given key, and keeps them after abandoning', async () => {
    const { open, keysOf, during } = await accountPool();
    const account = open();
    during['ship'] = () => Promise.reject(new Error('down'));
    await account.pay('tea', { key: 'May' }).catch(verdictOf);
    during['ship'] = undefined;
    await abandon(account);
    await account.pay('tea', { key: 'May' });
    expect(keysOf('tea charge')).toBe(1);
    await open({}, 'a2').pay('tea', { key: 'May' });
    expect(keysOf('tea charge')).toBe(2);
  });

  test('works under testPool', async () => {
    class Orders {
      count = 0;
      async place(_: undefined, call: Call): Promise<number> {
        return (this.count += await call.step('count', () => 1));
      }
    }
    await using pool = await testPool(Orders, {
      methods: ['place'],
      store: new MemoryStore(),
      interruptSteps: true,
    });
    await pool.session({ id: 'o' }).place();
    await pool.crashServers();
    expect(await pool.session({ id: 'o' }).place()).toBe(2);
  });

  test('rejects what cannot work', async () => {
    const { open, holder, pool } = await accountPool();
    const account = open();
    expect(() => holder().session()).toThrow("needs '{ id }'");
    expect(() => holder().session({ id: undefined as never })).toThrow("needs '{ id }'");
    expect(() => holder().session({ id: 'a', from: 'x' } as never)).toThrow("'from'");
    for (const id of ['', 7, 'a\0', '\ud800', 'x'.repeat(201)])
      expect(() => holder().session({ id: id as string })).toThrow('1 to 200 characters');
    expect(() => pool.session({ id: undefined as never })).toThrow("needs the option 'store'");
    await expect(account.readKey()).rejects.toThrow("has no 'call.key'");
    await expect(saveSession(account)).rejects.toThrow('has no token');
    await expect((account as unknown as { save(): Promise<string> }).save()).rejects.toThrow('has no token');
    await expect(account.add(Readable.from(['part']) as never)).rejects.toThrow('takes no upload');
    await expect(pool.session().forget()).rejects.toThrow('needs a named session');
    await expect(unfinished(pool.session())).rejects.toThrow('expected a named session');
  });
});

describe('racing holders', () => {
  test('change the state once each, with one key for each step, while writes fail', async () => {
    const { open, store, runs, keysOf } = await accountPool();
    let writes = 0;
    store.beforeWrite = () => (({ 3: 'lost', 6: 'unanswered' }) as const)[(++writes % 7) as 3];
    await Promise.all(
      [1, 2, 3, 4].map(async (client) => {
        const account = open();
        for (let n = 0; n < 6; n++) await account[n % 2 ? 'add' : 'pay'](`${client}.${n}`);
      }),
    );
    const orders = await open().read();
    expect([orders.length, new Set(orders).size]).toEqual([24, 24]);
    expect(runs.map(({ step }) => keysOf(step))).toEqual(Array(24).fill(1));
  });

  test('take turns once they have lost', async () => {
    let runs = 0;
    const client = (await accountPool({ around: (_, next) => (runs++, next()) })).holder();
    await Promise.all(Array.from({ length: 30 }, () => client.session({ id: 'a1' }).add('tea')));
    expect(runs).toBeLessThan(90);
    expect(await client.session({ id: 'a1' }).read()).toHaveLength(30);
  });

  test('run the steps of one key once', async () => {
    const { open, runs } = await accountPool();
    const calls = [1, 2, 3].map(() => open().pay('tea', { key: 'event' }).catch(verdictOf));
    expect((await Promise.all(calls)).sort()).toEqual(['duplicate-key', 'duplicate-key', 'paid tea']);
    expect(runs).toHaveLength(2);
  });

  test('read during a call with steps, and wait to change the state', async () => {
    const { open, during } = await accountPool();
    const ship = new HeldStep();
    during['ship'] = ship.run as never;
    const paying = open().pay('tea');
    await ship.started();
    expect(await open().read()).toEqual([]);
    expect(await unfinished(open())).toMatchObject({
      method: 'pay',
      input: 'tea',
      isRunning: true,
      isStopped: false,
    });
    await expect(open().add('x', { timeoutMs: 1_000 })).rejects.toThrow('no answer after 1000 ms');
    const adding = open().add('milk');
    ship.end();
    expect([await paying, await adding, await open().read()]).toEqual(['paid tea', 2, ['tea', 'milk']]);
  });
});

describe('the store', () => {
  test('has the journal before a step starts, and the state before an answer leaves', async () => {
    const { open, store, runs } = await accountPool();
    const seen: string[] = [];
    const answers: string[] = [];
    store.beforeWrite = async () => {
      await sleep(30);
      seen.push(`${runs.length} steps, ${answers.length} answers`);
      return undefined;
    };
    answers.push(await open().pay('tea'));
    expect([...new Set(seen)]).toEqual(['0 steps, 0 answers', '1 steps, 0 answers', '2 steps, 0 answers']);
  });

  test('may still be writing the journal when a stream is stopped, which then fails as aborted', async () => {
    const { open, store } = await accountPool();
    const stop = new AbortController();
    store.beforeWrite = () => {
      stop.abort();
      return undefined;
    };
    expect(await readAll(open().talk(3, { signal: stop.signal }))).toEqual(['aborted']);
  });

  test('gets nothing of the application in the clear', async () => {
    const { open, store } = await accountPool({ owner: (call) => call.meta['user'] });
    await open(as('secret-user')).pay('secret-order', { key: 'secret-key' });
    const texts = store.written.flatMap((value) => [
      value,
      ...(value.match(/[\w+/=]{20,}/g) ?? []).map((part) => Buffer.from(part, 'base64').toString('latin1')),
    ]);
    expect(texts.join()).not.toMatch(/secret|receipt|charge|"pay"/);
  });

  test('cannot move an entry to another id', async () => {
    const { open, store } = await accountPool();
    await open().add('tea');
    store.entries.set('Pool/a2', store.entries.get('Pool/a1') as never);
    expect(await failureOf(open({}, 'a2').read())).toEqual(['state-refused', false]);
  });

  test.each([
    ['get', () => Promise.resolve({ tag: 't', value: { parsed: true } }), "'get' must return", false],
    ['get', () => Promise.resolve({ tag: 't', value: '{"version":1' }), 'is damaged', false],
    ['get', () => Promise.resolve({ tag: 't', value: '{"version":3}' }), 'newer release', false],
    ['set', () => Promise.resolve('OK'), "'set' must be a compare-and-set", undefined],
  ])('fails a call clearly if its %s is wrong (%#)', async (name, operation, text, done) => {
    const { open, store } = await accountPool();
    const error = (await open({ store: Object.assign(store, { [name]: operation }) })
      .add('tea')
      .catch((thrown: unknown) => thrown)) as CallError;
    expect([error.message, await error.done]).toEqual([expect.stringContaining(text), done]);
  });

  test('may report a write as refused that its driver has sent twice', async () => {
    const { open, store } = await accountPool();
    const set = store.set.bind(store);
    store.set = async (...given) => (await set(...given), set(...given));
    expect([await open().pay('tea'), await open().add('milk'), await open().read()]).toEqual([
      'paid tea',
      2,
      ['tea', 'milk'],
    ]);
  });

  test('is named as the cause of a timeout', async () => {
    const { open, store } = await accountPool();
    store.get = () => Promise.reject(new Error('too many connections'));
    await expect(open().read({} as never, { timeoutMs: 200 })).rejects.toThrow('too many connections');
  });

  test("gives a hook's retry the answer of a try whose write was in doubt", async () => {
    const { open, store } = await accountPool();
    const set = store.set.bind(store);
    store.set = async (...given) => (await set(...given), (store.set = set), 'OK' as never);
    const account = open({ around: (_, next) => next().catch(next) });
    expect([await account.add('tea'), await account.read()]).toEqual([1, ['tea']]);
  });
});
