// A replay gets what the hooks said of the call's first caller.
import { describe, expect, test } from 'vitest';
import { testPool } from 'rserpool/rpc/testing';
import type { Call, ServerHook } from '../../src/index.ts';
import { servedPool } from '../calls-world.ts';
import { MemoryStore } from '../named/memory-store.ts';
import { errorOf, unavailable } from '../step-support.ts';

type Members = Record<string, unknown>;
type OpenCall = Pick<Call, 'meta' | 'identity'> & Members;

const as = (user: string) => ({ meta: { user }, key: 'order 1' });

class Account {
  constructor(name: string) {
    this.name = name;
  }
  name: string;
}

describe.each(['an ordinary session', 'a named session', 'a stateless call'])('in %s', (kind) => {
  /** Ann's call fails in its step, and the office resumes it. @returns what `read` finds in that replay */
  async function resumed(membersOf: (user: string) => Members, read: (call: OpenCall) => unknown) {
    let runs = 0;
    const afterNext: Members[] = [];
    const around: ServerHook = async (call, next) => {
      Object.assign(call, membersOf(call.meta['user'] ?? ''));
      const result = await next();
      afterNext.push({ ...(call as unknown as OpenCall), meta: call.meta['user'] });
      return result;
    };
    class Order {
      async run(_: undefined, call: Call): Promise<unknown> {
        const found = read(call as unknown as OpenCall);
        const inStep = await call.step('ship', ({ meta }) => (runs++ === 0 ? unavailable() : meta['user']));
        return { found, inStep };
      }
    }
    const isStateless = kind === 'a stateless call';
    const world = await servedPool((isStateless ? new Order() : Order) as typeof Order, { around });
    const pool = world.newClient(kind === 'a named session' ? { store: new MemoryStore() } : {});
    const order = isStateless
      ? (pool as unknown as ReturnType<typeof pool.session>)
      : kind === 'a named session'
        ? pool.session({ id: 'o1' })
        : pool.session();
    expect((await errorOf(order.run(undefined, as('ann')))).code).toBe('unfinished');
    await world.replace('abort');
    const result = (await order.run(undefined, as('office'))) as Members;
    return { found: result['found'], inStep: result['inStep'], afterNext: afterNext.at(-1) };
  }

  test("the method gets the first caller's data, and the hook keeps its own", async () => {
    const { found, afterNext } = await resumed(
      (name) => ({ user: { name, since: new Date(name.length), roles: new Set([name]) } }),
      (call) => ((call['cost'] = 5), [call['user'], ({ ...call } as Members)['user'], call['cost']]),
    );
    const ann = { name: 'ann', since: new Date(3), roles: new Set(['ann']) };
    expect(found).toEqual([ann, ann, 5]);
    expect(afterNext).toMatchObject({ user: { name: 'office' }, meta: 'office', cost: 5 });
  });

  test('data of the resumer alone is missing, also if the first caller had none', async () => {
    const { found } = await resumed(
      (name) => (name === 'office' ? { isAdmin: true, identity: 'root' } : {}),
      (call) => [call['isAdmin'], 'isAdmin' in call, call.identity === 'root'],
    );
    expect(found).toEqual([undefined, false, false]);
  });

  test('what the method has changed before its first step is not recorded', async () => {
    const { found } = await resumed(
      () => ({ visits: 1, user: { credits: 10 } }),
      (call) => [
        (call['visits'] = Number(call['visits']) + 1),
        --(call['user'] as { credits: number }).credits,
      ],
    );
    expect(found).toEqual([2, 9]);
  });

  test('what is too large or no plain data comes from the present hooks', async () => {
    const { found } = await resumed(
      (name) => ({
        large: name.padEnd(2_000_000),
        long: name.padEnd(65_530),
        account: new Account(name),
        clients: { mail: new Proxy({}, { get: (_, key) => (key === 'sender' ? name : undefined) }) },
        user: name.padEnd(100),
      }),
      (call) => [
        ...['large', 'long', 'user'].map((name) => String(call[name]).trim()),
        (call['account'] as Account).name,
        (call['clients'] as { mail: Members }).mail['sender'],
      ],
    );
    expect(found).toEqual(['office', 'office', 'ann', 'office', 'office']);
  });

  test('an unchanged value is the same object as in the hook', async () => {
    const { afterNext } = await resumed(
      () => ({ notes: [] }),
      (call) => (call['notes'] as string[]).push('shipped'),
    );
    expect(afterNext).toMatchObject({ notes: ['shipped'] });
  });

  test('a hook finds what the method has written into its object', async () => {
    const { afterNext } = await resumed(
      (name) => ({ audit: { request: name, cents: 0 } }),
      (call) => ((call['audit'] as { cents: number }).cents = 10),
    );
    expect(afterNext).toMatchObject({ audit: { request: 'ann', cents: 10 } });
  });

  test("'meta' is the resumer's, who may bring a fresh token", async () => {
    const { found, inStep } = await resumed(
      () => ({}),
      (call) => call.meta['user'],
    );
    expect([found, inStep]).toEqual(['office', 'office']);
  });
});

test("the replays of 'testPool' get the recorded data, and the server's own context", async () => {
  const context = { runs: 0 };
  class Order {
    async run(_: undefined, call: Call<typeof context>): Promise<unknown> {
      const { user } = call as unknown as { user: { credits: number } };
      await call.step('charge', () => ++call.context.runs);
      return --user.credits;
    }
  }
  const around: ServerHook = (call, next) => (Object.assign(call, { user: { credits: 3 } }), next());
  await using pool = await testPool(Order, { methods: ['run'], context, around, interruptSteps: true });
  expect([await pool.session().run(), context.runs]).toEqual([2, 2]);
});
