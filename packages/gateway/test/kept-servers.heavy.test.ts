import { until } from '@rserpool/testkit/until';
import { expect, test, vi } from 'vitest';
import { PoolAgent, poolConnector } from '../src/agent.ts';
import type { FollowedPool } from '../src/index.ts';
import { closedPort, poolOf, stopClock } from './pools.ts';

/** A pool whose registrar has lost all servers but the first few. */
async function withKept(keptCount: number, listedCount: number, keptUntilMs = Infinity) {
  const ports = await Promise.all(Array.from({ length: listedCount + keptCount }, closedPort));
  const { pool } = await poolOf(ports, { keepLostMs: Infinity });
  const members = (await pool.user.members('Web')).map((member) =>
    member.element.elementId <= listedCount
      ? member
      : { ...member, standing: 'unconfirmed' as const, isLost: true, keptUntilMs },
  );
  vi.spyOn(pool.user, 'members').mockResolvedValue(members);
  await until(() => expect(pool.balancer.kept).toHaveLength(keptCount));
  return pool;
}

/** @returns the identifiers of the servers that one client tries. Only `working` answers. */
async function attempts(pool: FollowedPool, working?: number): Promise<number[]> {
  const tried: number[] = [];
  await pool
    .reach('tcp', ({ elementId }, release) => {
      tried.push(elementId);
      if (elementId !== working) throw Object.assign(new Error('silence'), { code: 'ETIMEDOUT' });
      release();
      return Promise.resolve();
    })
    .catch(() => undefined);
  return tried;
}

test('dead kept servers cost a client one attempt before a listed server that has failed lately', async () => {
  const pool = await withKept(6, 1);
  stopClock();
  for (const server of pool.balancer.servers) pool.failed(server, 'refused');
  expect((await attempts(pool, 1)).map((id) => (id === 1 ? 'listed' : 'kept'))).toEqual(['kept', 'listed']);
});

test('silent kept servers get no client until their hosts answer a test', async () => {
  const pool = await withKept(3, 0);
  expect((await attempts(pool)).toSorted((one, other) => one - other)).toEqual([1, 2, 3]);
  expect(await attempts(pool)).toEqual([]);
  await until(async () => expect((await attempts(pool, 2)).at(-1)).toBe(2));
});

test('a kept server expires even while no registrar changes the list', async () => {
  const pool = await withKept(1, 0, performance.now());
  expect(await attempts(pool, 1)).toEqual([]);
});

test.each([
  [undefined, 1],
  [60_000, 0],
])(
  'with keepLostMs %s, clients of an empty pool cause %i warnings that name the option',
  async (keepLostMs, count) => {
    const log = vi.fn();
    const { pool } = await poolOf([], { keepLostMs, log });
    for (let client = 0; client < 3; client++) await expect(pool.connect()).rejects.toThrow(/has no server$/);
    const text: unknown = expect.stringMatching(/--keep-lost.*keepLostMs/);
    const warning = ['warn', 'pool has no server', { text, pool: 'Web' }];
    expect(log.mock.calls.filter(([level]) => level === 'warn')).toEqual(Array(count).fill(warning));
  },
);

test.each([-1, NaN, '60s', null])('the agents reject keepLostMs %s', (keepLostMs) => {
  const options = { pools: { 'web.pool': 'Web' }, keepLostMs: keepLostMs as number };
  expect(() => new PoolAgent(options)).toThrow('keepLostMs: expected a number of milliseconds');
  expect(() => poolConnector(options)).toThrow('keepLostMs: expected a number of milliseconds');
});
