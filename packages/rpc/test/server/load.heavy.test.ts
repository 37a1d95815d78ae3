// What a server registers, and what it counts as its load.
import { lacks, missingLinux } from '@rserpool/testkit/needs';
import { until } from '@rserpool/testkit/until';
import { expect, test } from 'vitest';
import { newUser, startRegistrar } from '../../../pool/test/world.ts';
import { silent } from '@rserpool/pool';
import { servedPool } from '../calls-world.ts';

class Counter {
  count = 0;
  next(): number {
    return ++this.count;
  }
}

// All servers of a pool must name the same policy, so another default would stop a rolling deploy.
test.each([
  ['a class', Counter, 'least-used-degradation'],
  ['an object', { next: () => 1 }, 'randomized-least-used'],
])('the server of %s has the default policy and registration life', async (_, handlers, name) => {
  const registrar = await startRegistrar();
  await servedPool(handlers, { registrars: [registrar.asapAddress] });
  expect(await newUser([registrar], { log: silent }).resolve('Pool')).toMatchObject([
    { policy: { name }, registrationLifeMs: 300_000 },
  ]);
});

test('an async load function is awaited', async () => {
  const { addServer } = await servedPool(Counter);
  const server = await addServer({ load: () => Promise.resolve(0.9) });
  await until(() => 'load' in server.state.policy && server.state.policy.load > 0.3);
  expect(server.state.phase).toBe('registered');
});

test('a handler that outlives its session still counts towards maxConcurrentCalls', async () => {
  let isSlow = true;
  let runCount = 0;
  class Orders {
    async query(): Promise<void> {
      runCount++;
      await until(() => !isSlow);
    }
  }
  const { pool } = await servedPool(Orders, { maxConcurrentCalls: 1, maxQueuedCalls: 0 });
  const leaving = new AbortController();
  const session = pool.session();
  const abandoned = session.query(undefined, { signal: leaving.signal });
  await until(() => runCount === 1);
  leaving.abort();
  await expect(abandoned).rejects.toMatchObject({ code: 'aborted' });
  await session.close();

  await expect(pool.session().query()).rejects.toMatchObject({ code: 'overloaded' });
  isSlow = false;
  expect(runCount).toBe(1);
});

test.skipIf(lacks(missingLinux('127.0.0.2')))(
  'a host keeps its calls when two of its three servers crash',
  async () => {
    const names = { who: (_: undefined, { context }: { context: unknown }) => context };
    // Over TCP, the servers at 127.0.0.2 reach the registrar from 127.0.0.1.
    const registrars = [(await startRegistrar({ timers: {}, checkAddresses: false })).asapAddress];
    const options = { registrars, policy: { name: 'round-robin' }, context: 'b1' } as const;
    const { newClient, addServer } = await servedPool(names, options);
    const pool = newClient({ registrars });
    const addToHost = (context: string) => addServer({ context, listen: '127.0.0.2:0' });
    const victims = [await addToHost('a1'), await addToHost('a2')];
    await addToHost('a3');
    const seen = new Set<unknown>();
    while (seen.size < 4) seen.add(await pool.who());

    await Promise.all(victims.map((victim) => victim.abort()));
    const answers = [];
    for (let count = 0; count < 100; count++) answers.push(await pool.who());
    expect(new Set(answers.slice(50))).toEqual(new Set(['a3', 'b1']));
  },
);
