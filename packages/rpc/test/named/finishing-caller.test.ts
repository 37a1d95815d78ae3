// A call that a later change finishes sees nothing of that change's caller.
import { AsyncLocalStorage } from 'node:async_hooks';
import { type Call, CallError, type ServerHook, unfinished } from 'rserpool/rpc';
import { handler } from 'rserpool/rpc/handler';
import { expect, onTestFinished, test } from 'vitest';
import { all, key, recordingLog, servedPool } from '../calls-world.ts';
import { errorOf, unavailable } from '../step-support.ts';
import { as } from './accounts.ts';
import { MemoryStore } from './memory-store.ts';

class Database {
  readonly name = 'orders';
}

interface HookedCall extends Call {
  readonly customer: { name: string };
  readonly row: Database;
  readonly db: Database;
}

/** Ann's call fails in its first step. `read` runs in the second. */
async function interrupted(method: 'order' | 'stream', read: (call: HookedCall, login?: string) => unknown) {
  const login = new AsyncLocalStorage<string>();
  onTestFinished(() => login.disable());
  const db = new Database();
  const shipped: unknown[] = [];
  const expired = new Set<string>();
  let charges = 0;
  class Cart {
    notes = 0;
    async order(_: undefined, call: Call): Promise<void> {
      await call.step('charge', () => (charges++ === 0 ? unavailable() : 1));
      shipped.push(await call.step('ship', () => read(call as HookedCall, login.getStore())));
    }
    async *stream(_: undefined, call: Call): AsyncGenerator<number> {
      yield 1;
      await this.order(undefined, call);
    }
    note(): number {
      return ++this.notes;
    }
  }
  const around: ServerHook = (call, next) => {
    const name = call.meta['user'] ?? '';
    if (name === 'ann' && expired.has('busy')) throw new CallError('overloaded', 'Try later.');
    if (expired.has(name)) throw new CallError('signed-out', 'The login has expired.');
    Object.assign(call, { customer: { name }, row: Object.assign(new Database(), { name }), db });
    return login.run(name, next);
  };
  const { log, logged } = recordingLog();
  const { newClient } = await servedPool(Cart, { around, context: { db }, log });
  const store = new MemoryStore();
  const open = (user: string) => newClient({ store, ...as(user) }).session({ id: 'c1' });
  await errorOf(method === 'order' ? open('ann').order() : all(open('ann').stream()));
  return { open, shipped, logged, expired };
}

test.each(['order', 'stream'] as const)("'%s' passes the hooks as its first caller", async (method) => {
  const { open, shipped } = await interrupted(method, (call, login) => [
    call.row.name,
    call.meta['user'],
    login,
  ]);
  expect([await open('office').note(), shipped]).toEqual([1, [['ann', 'ann', 'ann']]]);
});

test.each([
  ['ends the call', 'nobody', 1],
  ["leaves it unfinished if the caller's login has expired", 'ann', 'unfinished'],
])("a step's own error %s", async (_, name, outcome) => {
  const { open, expired } = await interrupted('order', () => {
    throw new CallError('no-user', 'Nobody is signed in.');
  });
  expired.add(name);
  expect(
    await open('office')
      .note()
      .catch((thrown: unknown) => (thrown as CallError).code),
  ).toBe(outcome);
});

test.each(['order', 'stream'] as const)(
  "after an expired login, '%s' gets its first caller, the context's resources, and no async context",
  async (method) => {
    const { open, shipped, expired } = await interrupted(method, (call, login) => [
      call.customer.name,
      call.meta['session.id'],
      call.db.name,
      login,
    ]);
    expired.add('ann');
    expect(await open('office').note()).toBe(1);
    expect(shipped).toEqual([['ann', 'c1', 'orders', undefined]]);
  },
);

test.each(['row', 'meta.user'])(
  "after an expired login, a call that reads '%s' stays unfinished, even if its step catches the error",
  async (name) => {
    const { open, shipped, logged, expired } = await interrupted('order', (call) => {
      try {
        return name === 'row' ? call.row.name : call.meta['user'];
      } catch {
        return 'nobody';
      }
    });
    expired.add('ann');
    expect((await errorOf(open('office').note())).code).toBe('unfinished');
    expect(logged('caller unavailable')).toMatchObject([
      { text: expect.stringContaining(`'call.${name}'`) as unknown },
    ]);

    expired.clear();
    await (await unfinished(open('ann')))?.resume();
    expect(shipped).toEqual(['ann']);
  },
);

test("a hook that reads the request's context never takes the finisher for the caller", async () => {
  const [request, login] = [new AsyncLocalStorage<string>(), new AsyncLocalStorage<string>()];
  const charged: unknown[] = [];
  let attempts = 0;
  class Cart {
    notes = 0;
    async order(_: undefined, call: Call): Promise<void> {
      await call.step('charge', () => {
        if (attempts++ === 0 || login.getStore() === undefined) throw new Error('down');
        charged.push(login.getStore());
      });
    }
    note(): number {
      return ++this.notes;
    }
  }
  const around: ServerHook = (_, next) => {
    const user = request.getStore();
    if (user === undefined) throw new CallError('signed-out', 'Sign in.');
    return login.run(user, next);
  };
  const options = {
    pool: 'carts',
    key,
    store: new MemoryStore(),
    owner: () => 'family',
    log: () => undefined,
  };
  const route = handler(Cart, { ...options, methods: ['order', 'note'], around });
  onTestFinished(() => route.drain(0));
  await errorOf(request.run('ann', () => route.session({ id: 'c1' }).order()));
  const error = await errorOf(request.run('bob', () => route.session({ id: 'c1' }).note()));
  await request.run('ann', () => route.session({ id: 'c1' }).order());
  expect([error.code, charged]).toEqual(['unfinished', ['ann']]);
});

test("each run of racing changes has its own request's context", async () => {
  const request = new AsyncLocalStorage<string>();
  class Cart {
    lines: string[] = [];
    async add(user: string, call: Call): Promise<void> {
      this.lines.push(await call.step('note', () => `${user} as ${request.getStore()}`));
    }
    read(): string[] {
      return this.lines;
    }
  }
  const options = {
    pool: 'carts',
    key,
    store: new MemoryStore(),
    owner: () => 'family',
    log: () => undefined,
  };
  const routes = [1, 2].map(() => handler(Cart, { ...options, methods: ['add', 'read'] }));
  for (const route of routes) onTestFinished(() => route.drain(0));
  const users = ['ann', 'bob', 'cy', 'dee', 'ed', 'flo'];
  const cartOf = (index: number) => routes[index % 2]?.session({ id: 'c1' });
  await Promise.all(users.map(async (user, index) => request.run(user, () => cartOf(index)?.add(user))));
  expect((await cartOf(0)?.read())?.sort()).toEqual(users.map((user) => `${user} as ${user}`));
});

test('a busy server is not taken for a rejection of the first caller', async () => {
  const { open, shipped, expired } = await interrupted('order', (_, login) => login);
  expired.add('busy');
  expect((await errorOf(open('office').note())).code).toBe('unfinished');
  expired.clear();
  expect([await open('office').note(), shipped]).toEqual([1, ['ann']]);
});
