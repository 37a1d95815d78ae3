import { until } from '@rserpool/testkit/until';
import { onTestFinished, expect, test } from 'vitest';
import { connect } from '../../src/index.ts';
import { TestProcess } from '../process.ts';
import { startRegistrar } from '../../../pool/test/world.ts';

interface Sum {
  readonly apples: number;
  readonly pid: number;
}
/** Of `processes/order-server.mjs`. */
type Order = new () => {
  add(input: { readonly apples: number; readonly forMs?: number }): Promise<Sum>;
};

const servers = 4;
const sessions = 4;

test('while servers are killed one after the other, every apple is counted once', async () => {
  const registrar = await startRegistrar();
  const options = { registrars: [registrar.asapAddress] };
  const running = new Map<number, TestProcess>();
  const start = async (): Promise<void> => {
    const server = new TestProcess('order-server', options);
    await server.report();
    running.set(server.pid, server);
  };
  await Promise.all(Array.from({ length: servers }, start));
  const orders = connect<Order>('Orders', { ...options, timeoutMs: 60_000 });
  onTestFinished(() => orders.close());

  let isOver = false;
  let victim = 0;
  let calls = 0;
  const shop = async (): Promise<void> => {
    const order = orders.session();
    let done = 0;
    while (!isOver) {
      // Three at once, so that a server dies with calls that wait, run, and have been answered.
      const sums = await Promise.all([1, 2, 3].map((apples) => order.add({ apples })));
      expect(sums.map(({ apples }) => apples)).toEqual([done + 1, done + 3, done + 6]);
      done += 6;
      calls += 3;
      victim = sums[2]?.pid ?? 0;
    }
    expect((await order.add({ apples: 0 })).apples).toBe(done);
  };
  const shopping = Promise.all(Array.from({ length: sessions }, shop));
  while (running.size > 1) {
    const before = calls;
    await until(() => calls > before + 100 && running.has(victim));
    running.get(victim)?.kill('SIGKILL');
    running.delete(victim);
  }
  isOver = true;
  await shopping;
});

test('a server that is told to end finishes its call, and the session continues elsewhere', async () => {
  const registrar = await startRegistrar();
  const options = { registrars: [registrar.asapAddress] };
  const first = new TestProcess('order-server', options);
  await first.report();
  const orders = connect<Order>('Orders', options);
  onTestFinished(() => orders.close());
  const order = orders.session();
  expect((await order.add({ apples: 1 })).pid).toBe(first.pid);
  const second = new TestProcess('order-server', options);
  await second.report();

  const slow = order.add({ apples: 1, forMs: 300 });
  const next = order.add({ apples: 1 });
  await first.report();
  first.kill('SIGTERM');
  expect(await slow).toEqual({ apples: 2, pid: first.pid });
  expect(await next).toEqual({ apples: 3, pid: second.pid });
  expect(await first.ended).toBe('SIGTERM');
});
