import { until } from '@rserpool/testkit/until';
import { expect, test } from 'vitest';
import type { Call } from '../../../src/index.ts';
import { servedPool } from '../../calls-world.ts';

function query(server: unknown): unknown {
  if (server === 'broken') throw new Error('no database');
  return server;
}

class Cart {
  plain(_: undefined, { context }: Call): unknown {
    return query(context);
  }

  inStep(_: undefined, call: Call): Promise<unknown> {
    return call.step('query', () => query(call.context));
  }
}

test.each(['plain', 'inStep'] as const)(
  'a session leaves a server at which %s keeps throwing',
  async (method) => {
    const { pool, addServer } = await servedPool(Cart, { context: 'broken', rebalanceIntervalMs: Infinity });
    const cart = pool.session();
    await expect(cart[method]()).rejects.toThrow();
    await addServer({ context: 'well' });
    await until(async () => (await cart[method]().catch(() => undefined)) === 'well');
  },
);

test('a policy that the program has named gives a broken server its turns', async () => {
  const { pool, addServer } = await servedPool(Cart, {
    context: 'broken',
    policy: { name: 'priority', priority: 2 },
  });
  await addServer({ context: 'well', policy: { name: 'priority', priority: 1 } });
  for (let call = 0; call < 30; call++) await expect(pool.session().plain()).rejects.toThrow();
});
