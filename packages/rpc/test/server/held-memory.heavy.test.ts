// States and journals in the memory budget. ../system/small-heap.slow.test.ts has real heaps.
import { once } from 'node:events';
import { until } from '@rserpool/testkit/until';
import { describe, expect, test } from 'vitest';
import type { Call, Pool } from '../../src/index.ts';
import { failureOf, servedPool, withNewKey } from '../calls-world.ts';
import { clients, smallBudget } from '../memory-support.ts';

class Notes {
  text = '';
  count = 0;

  fill(length: number): void {
    this.text = 'x'.repeat(length);
  }
  add(): number {
    return ++this.count;
  }
  async *watch(_: undefined, call: Call) {
    yield this.text.length;
    await once(call.signal, 'abort');
  }
}

const methods = ['fill', 'add', 'watch'];
/** Has room for eleven new sessions of `openWatched`. */
const limitBytes = 1_390_000;

async function openWatched(pool: Pool<typeof Notes>) {
  const session = pool.session();
  await session.fill(50_000);
  const stream = session.watch()[Symbol.asyncIterator]();
  await stream.next();
  return { session, stream };
}

async function fillUp(pool: Pool<typeof Notes>) {
  const open = [];
  for (;;) {
    const next = await openWatched(pool).catch((error: unknown) => {
      expect(error).toMatchObject({ code: 'overloaded' });
    });
    if (next === undefined) return open;
    open.push(next);
  }
}

describe.each(clients)('with the %s client', (name, clientOf) => {
  test('a full server refuses new sessions and serves its present ones, until streams end', async () => {
    const { budget } = smallBudget(limitBytes);
    const pool = await clientOf(Notes, { methods });
    const waiting = pool.session();
    await waiting.add();
    const open = await fillUp(pool);
    expect(open.length).toBe(name === 'Node' ? 11 : 4); // a relay keeps copies too
    expect(budget.rejections.session).toBe(1);
    expect(await waiting.add()).toBe(2);
    for (const { session } of open) expect(await session.add()).toBe(1);

    for (const { stream } of open) await stream.return?.();
    await until(() => budget.admits('new', limitBytes / 2));
    await openWatched(pool);
  });

  test('idle sessions make room, and keep their states', async () => {
    const { budget } = smallBudget(limitBytes);
    const pool = await clientOf(Notes, { methods });
    const sessions = Array.from({ length: 40 }, () => pool.session());
    for (const session of sessions) {
      await session.add();
      await session.fill(50_000);
      expect(budget.usedBytes).toBeLessThanOrEqual(limitBytes);
    }
    for (const session of sessions) expect(await session.add()).toBe(2);
    expect(budget.rejections).toEqual({ session: 0, call: 0, journal: 0, subscriber: 0 });
  });
});

test('a session that is refused in a failover keeps its state, and is counted', async () => {
  const { budget } = smallBudget(limitBytes);
  const { pool, addServer, removeOldest, logged } = await servedPool(Notes);
  const session = pool.session();
  await session.add();
  const server = await addServer({ probes: '127.0.0.1:0' });
  const others = { sizeBytes: 0 };
  budget.hold(others, limitBytes);
  await removeOldest();

  expect((await failureOf(session.add()))[0]).toBe('overloaded');
  const metrics = await (await fetch(`http://${server.probesAddress ?? ''}/metrics`)).text();
  expect(metrics).toMatch(/memory_rejections_total\{kind="session".*\} 1$/m);
  expect(metrics).toMatch(/call_outcomes_total\{method="add",outcome="refused".*\} 1$/m);
  expect(metrics).toMatch(/memory_budget_used_ratio\{.*\} 1$/m);
  expect(logged('memory budget full')).toHaveLength(1);

  budget.release(others);
  expect(await session.add()).toBe(2);
});

test('the limit shrinks as the heap fills', async () => {
  const { budget, memory } = smallBudget(limitBytes);
  const { pool } = await servedPool(Notes);
  const { session } = await openWatched(pool);
  await openWatched(pool);

  memory.level = 'tight';
  expect(await failureOf(pool.session().add())).toEqual(['overloaded', false]);
  expect(await session.add()).toBe(1);
  memory.level = 'critical';
  expect(await failureOf(session.add())).toEqual(['overloaded', false]);
  expect(budget.rejections).toMatchObject({ session: 1, call: 1 });
  memory.level = 'roomy';
  expect(await session.add()).toBe(2);

  await pool.close();
  await until(() => budget.usedBytes === 0);
});

test("a heap that is full of the application's own data leaves room for some sessions", async () => {
  smallBudget(limitBytes).memory.level = 'critical';
  const { pool } = await servedPool(Notes);
  expect(await pool.session().add()).toBe(1);
});

test("'memoryBudget: false' refuses nothing", async () => {
  smallBudget(1);
  const { pool } = await servedPool(Notes, { memoryBudget: false });
  expect(await pool.session().add()).toBe(1);
});

test('a journal that overflows the heap stops its call, which resumes without repeating a step', async () => {
  const { budget, memory } = smallBudget(limitBytes);
  const runs: number[] = [];
  const { pool } = await servedPool({
    async load(_: undefined, call: Call) {
      for (let page = 0; page < 10; page++)
        await call.step(`page ${page}`, () => String(runs.push(page)).padEnd(100_000));
      return 'loaded';
    },
  });
  const options = withNewKey();
  memory.level = 'tight';
  await expect(pool.load(undefined, options)).rejects.toMatchObject({ code: 'overloaded', unfinished: true });
  expect(runs).toEqual([0, 1, 2, 3, 4, 5, 6, 7, 8]);
  expect([budget.rejections.journal, budget.usedBytes]).toEqual([1, 0]);

  memory.level = 'roomy';
  expect(await pool.load(undefined, options)).toBe('loaded');
  expect(runs).toEqual([0, 1, 2, 3, 4, 5, 6, 7, 8, 9]);
});
