import { until } from '@rserpool/testkit/until';
import { expect, onTestFinished, test } from 'vitest';
import type { Call } from '../../src/index.ts';
import { servedPool } from '../calls-world.ts';
import { connect, serve, silent } from '../../src/index.ts';
import { startRegistrar } from '../../../pool/test/world.ts';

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

test('calls do not run at a server of another pool', async () => {
  const registrar = await startRegistrar();
  const common = { registrars: [registrar.asapAddress], log: silent };
  const start = async (pool: string, priority: number, options = {}) => {
    const policy = { name: 'priority', priority } as const;
    const server = await serve(
      pool,
      { name: () => pool },
      { ...common, policy, ...options, methods: ['name'] },
    );
    onTestFinished(() => server.abort());
    return server;
  };
  const stranger = await start('other', 1);
  await start('wanted', 2, { advertise: { users: stranger.address } });
  await start('wanted', 1);
  const client = connect<{ name(): string }>('wanted', { registrars: common.registrars, log: silent });
  onTestFinished(() => client.close());
  expect(await client.name()).toBe('wanted');
});
