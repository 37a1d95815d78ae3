// The option `compatibility: '0.1'`. The slow tests compare it with that release.
import { Readable } from 'node:stream';
import { until } from '@rserpool/testkit/until';
import { afterEach, expect, test, vi } from 'vitest';
import * as current from '../../src/index.ts';
import { testPool } from '../../src/testing.ts';
import { all, failureOf } from '../calls-world.ts';
import { newUser, startRegistrar } from '../../../pool/test/world.ts';
import { servedPool } from './deprecated-world.ts';
import { Money, seeHooks, seeStreams } from './program-of-0.1.ts';

const earlier = { compatibility: '0.1' } as const;
const switched = { library: current, options: earlier };
const warnings = () => vi.spyOn(process, 'emitWarning').mockImplementation(() => undefined).mock.calls;
afterEach(() => {
  vi.restoreAllMocks();
  vi.unstubAllEnvs();
});

class Box {
  kept: unknown = null;
  count = 0;
  keep(value: unknown): void {
    this.kept = value;
  }
  stamp(): void {
    this.kept = new Date(0);
  }
  look(): string {
    this.count++;
    return Object.prototype.toString.call(this.kept);
  }
  get(): unknown {
    return this.kept;
  }
}

test('a generator runs beside calls on a copy, and another stream has the state to itself', async () => {
  expect(await seeStreams(switched, switched)).toEqual({
    archived: [[1, 3, 2], [3, 2], [2], []],
    besideCall: [4, 1, 3, 2],
    sorted: [
      [1, 2, 3, 4],
      [4, 1, 3, 2],
    ],
    taken: [[4, 1, 3], [2]],
  });
});

test('every hook gets the stream, however it is written', async () => {
  const seen = await seeHooks(switched, switched);
  expect(seen).toEqual({ helper: [2, 4], bound: [4, 8], ownObject: [2], collected: [[[1, 2]]] });
});

test('the variable reaches both sides of a test pool, and tokens still work', async () => {
  vi.stubEnv('RSERPOOL_COMPATIBILITY', '0.1');
  await using boxes = await testPool(Box, { log: current.silent });
  const box = boxes.session();
  await box.keep({ name: undefined, tags: new Map([[1, 2]]), price: new Money(5) });
  expect(await boxes.session({ from: await box.save() }).get()).toStrictEqual({ tags: {}, price: '0.05' });
  await box.stamp();
  await boxes.crashServers();
  expect(await box.look()).toBe('[object String]');
});

test('an idle session stays at its server with its objects, and counts until it is closed', async () => {
  const { pool, newClient, addServer } = await servedPool(Box, { policy: { name: 'priority', priority: 1 } });
  const server = await addServer({ ...earlier, policy: { name: 'priority', priority: 2 } });
  const box = newClient(earlier).session();
  await box.stamp();
  await pool.session().look();
  expect(server.state.sessions).toBe(2);
  await until(() => server.state.sessions < 2); // the client without the switch has released its session
  expect(await box.look()).toBe('[object Date]');
  await box.close();
  await until(() => server.state.sessions === 0);
});

test('without the switch, an element counts the sessions that share a connection', async () => {
  const { pool, addServer } = await servedPool(
    { wait: () => 0 },
    { policy: { name: 'priority', priority: 1 } },
  );
  let counted = 0;
  const server = await addServer({
    policy: { name: 'priority', priority: 2 },
    around: () => until(() => (counted = Math.max(counted, server.state.sessions)) === 3),
  });
  const sessions = pool as unknown as current.Sessions<{ wait(): void }>;
  await Promise.all([1, 2, 3].map(() => sessions.session().wait()));
  expect([counted, server.sessions.size]).toEqual([3, 1]);
});

test('a state with more than JSON stays whole at a server with the switch', async () => {
  const { pool, replace } = await servedPool(Box);
  const box = pool.session();
  const rich = new Map([[1n, new Date(0)]]);
  await box.keep(rich);
  for (const options of [earlier, earlier, {}]) {
    await replace('abort', options);
    expect(await box.look()).toBe('[object Map]');
  }
  expect(await box.get()).toEqual(rich);
});

test('a side with the switch refuses what the other sends beyond JSON', async () => {
  const handlers = {
    echo: (value: unknown) => value,
    tags: () => new Set([1]),
    list: () => Readable.from([1n]),
    fail: () => Promise.reject(new current.CallError('no', 'as told', { data: 1n })),
  };
  const { pool, newClient, replace } = await servedPool(handlers);
  const client = newClient(earlier);
  expect(await failureOf(client.tags())).toEqual(['not-data', true]);
  expect((await failureOf(all(client.list())))[0]).toBe('not-data');
  expect(await failureOf(client.fail())).toEqual(['no', false]);
  await replace('drain', earlier);
  expect(await failureOf(pool.echo([new Map()]))).toEqual(['invalid-argument', false]);
});

test('defaults must be JSON, and a hidden dependency gets a warning', async () => {
  const warned = warnings();
  class Tagged extends Box {
    tags = new Set<string>();
  }
  await expect(servedPool(Tagged, earlier)).rejects.toThrow(
    "field 'tags': expected data that JSON can express",
  );
  const clock = Symbol('clock');
  class Timed {
    [clock] = (): number => 7;
    now(): number {
      return this[clock]();
    }
  }
  expect(await (await servedPool(Timed, earlier)).pool.session().now()).toBe(7);
  expect(warned).toEqual([[expect.stringContaining('Symbol(clock)'), 'Warning']]);
});

test('a signal or a deadline does not make a session wait for an unknown pool', async () => {
  const { signal } = new AbortController();
  const user = newUser([await startRegistrar()], earlier);
  for (const options of [{ signal }, { deadlineMs: 600_000 }])
    await expect(user.openSession('Nobody', options)).rejects.toMatchObject({ code: 'unknown-pool' });
});
