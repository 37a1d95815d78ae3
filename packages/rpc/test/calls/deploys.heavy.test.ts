import { expect, onTestFinished, test } from 'vitest';
import { connect, saveSession, silent } from '../../src/index.ts';
import type { PoolElement } from '@rserpool/pool';
import type { Call } from '../../src/index.ts';
import { deferred } from '../../../pool/src/waiting.ts';
import { all, failureOf, serveAll, servedPool, type ServerOptions } from '../calls-world.ts';
import { startRegistrar } from '../../../pool/test/world.ts';

/** A pool with one server for each version of a service. */
async function servedVersions<H extends object>(...versions: object[]) {
  const shared = { registrars: [(await startRegistrar({ timers: {} })).asapAddress], log: silent };
  const servers: PoolElement[] = [];
  const serveClass = async (version: object, options?: ServerOptions): Promise<void> => {
    servers.push(await serveAll(version, { ...shared, ...options }));
  };
  const abort = (count: number): Promise<unknown> =>
    Promise.all(servers.splice(0, count).map((server) => server.abort()));
  const deploy: typeof serveClass = async (version, options) => {
    await serveClass(version, options);
    await abort(servers.length - 1);
  };
  for (const version of versions) await serveClass(version);
  const pool = connect<H>('Pool', shared);
  onTestFinished(async () => {
    await pool.close();
    await abort(servers.length);
  });
  return { pool, serveClass, deploy };
}

class First {
  total = 0;
  note = 'kept';
  add(cents: number): number {
    return (this.total += cents);
  }
  fields(): object {
    return structuredClone<object>(this);
  }
  key(_: undefined, { key }: Call): string {
    return key;
  }
  async *count(): AsyncGenerator<string> {
    for (let item = 0; item < 3; item++) yield await Promise.resolve(this.note + String(item));
  }
}

class WithGift extends First {
  gift(): number {
    return this.add(100);
  }
}

class WithSave extends WithGift {
  save(): string {
    return `own ${this.total}`;
  }
}

/** Both fields of the first version have become members. */
class Renamed {
  prices: number[] = [];
  get total(): number {
    return this.prices.reduce((sum, cents) => sum + cents, 0);
  }
  note(): string {
    return 'a method';
  }
  add(cents: number): number {
    this.prices.push(cents);
    return this.total;
  }
  key(_: undefined, { key }: Call): string {
    return key;
  }
}

function migrate(state: Record<string, unknown>, stored: Record<string, unknown>): void {
  if (!('prices' in stored)) state['prices'] = [stored['total']];
}

test('a session goes to the one server of four that has its method, with its open stream', async () => {
  const { pool, serveClass } = await servedVersions<typeof WithGift>(First, First, First);
  const carts = [pool.session(), pool.session(), pool.session()];
  await Promise.all(carts.map((cart) => cart.add(1)));
  await serveClass(WithGift);
  const gifts = carts.map(async (cart) => [await all(cart.count(), () => cart.gift()), await cart.add(1)]);
  expect(await Promise.all(gifts)).toEqual(carts.map(() => [['kept0', 'kept1', 'kept2'], 302]));
});

test('a call without a session goes to a server that has its method', async () => {
  const [old, added] = [{ old: () => 'old' }, { added: () => 'added' }];
  const { pool } = await servedVersions<typeof old & typeof added>(old, old, added);
  const calls = [1, 2, 3].flatMap(() => [pool.old(), pool.added()]);
  expect((await Promise.all(calls)).join()).toBe('old,added,old,added,old,added');
});

test('a method that no server has fails, and the calls around it keep their order', async () => {
  const cart = (await servedVersions<typeof WithGift>(First, First)).pool.session();
  expect(await Promise.all([cart.add(1), failureOf(cart.gift()), cart.add(2)])).toEqual([
    1,
    ['unknown-method', false],
    3,
  ]);
});

test("`save` is the user's own as soon as a greeted server has one, and `saveSession` stays ours", async () => {
  const { pool } = await servedVersions<typeof WithSave>(First, WithSave, First);
  await pool.session().gift(); // greets the server that has it
  const carts = [1, 2, 3, 4].map(() => pool.session());
  await Promise.all(carts.map((cart) => cart.add(5)));
  for (const cart of carts) {
    expect(await cart.save()).toBe('own 5');
    expect(await pool.session({ from: await saveSession(cart) }).add(1)).toBe(6);
  }
});

test('an own `save` that is left out of `methods` does not become ours', async () => {
  const cart = (await servedPool(WithSave, { methods: ['add'] })).pool.session();
  await expect(cart.save()).rejects.toMatchObject({
    code: 'unknown-method',
    message: expect.stringContaining('saveSession') as unknown,
  });
});

test('stored fields hide no getter or method, and a rollback finds them unchanged', async () => {
  const { pool, deploy } =
    await servedVersions<new () => Pick<First, 'add' | 'fields'> & Pick<Renamed, 'note'>>(First);
  const cart = pool.session();
  expect(await cart.add(5)).toBe(5);
  await deploy(Renamed);
  expect([await cart.add(1), await cart.add(2), await cart.note()]).toEqual([1, 3, 'a method']);
  await deploy(First);
  expect(await cart.fields()).toEqual({ total: 5, note: 'kept', prices: [1, 2] });
});

test('`migrate` gets each stored state that comes to a server, and changes no key', async () => {
  const { pool, deploy } = await servedVersions<typeof First>(First);
  const cart = pool.session();
  await cart.add(5);
  const from = await cart.save();
  const key = await pool.session({ from }).key();
  const stored: unknown[] = [];
  await deploy(Renamed, {
    migrate(state, fields) {
      stored.push(fields);
      migrate(state, fields);
    },
  });
  expect(await pool.session().add(1)).toBe(1);
  const migrated = await pool.session({ from }).save();
  expect(await pool.session({ from: migrated }).key()).toBe(key);
  expect(stored).toEqual([
    { total: 5, note: 'kept' },
    { total: 5, note: 'kept', prices: [5] },
  ]);
  expect(await pool.session({ from: migrated }).add(1)).toBe(6);
});

test('if `migrate` throws, the call fails and the state stays whole', async () => {
  const { pool, deploy } = await servedVersions<typeof First>(First);
  const cart = pool.session();
  await cart.add(5);
  await deploy(Renamed, { migrate: () => expect.unreachable() });
  expect(await failureOf(cart.add(1))).toEqual(['failed', false]);
  await deploy(First);
  expect(await cart.add(1)).toBe(6);
});

test('to await a stream gives an iterable, also if it is empty or its first item is late', async () => {
  const release = deferred<number>();
  const table = {
    async *rows(count: number): AsyncGenerator<number> {
      for (let row = 0; row < count; row++) yield await release.promise;
    },
  };
  const { pool } = await servedPool(table);
  const load = async (count: number): Promise<AsyncIterable<number>> =>
    await Promise.resolve(pool.rows(count));
  const [empty, late] = await Promise.all([load(0), load(1)]);
  release.resolve(7);
  expect([await all(empty), await all(late)]).toEqual([[], [7]]);
});
