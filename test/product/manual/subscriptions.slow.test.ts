// Runs the manual's subscription, and its recipe for shutting down a handler, as they are printed.
import { EventEmitter, on, once } from 'node:events';
import { createServer, type Server } from 'node:http';
import { setTimeout } from 'node:timers/promises';
import { freePorts } from '@rserpool/testkit';
import { until } from '@rserpool/testkit/until';
import { liveStream, silent } from 'rserpool/rpc';
import { connect } from 'rserpool/rpc/browser';
import { handler, nodeListener } from 'rserpool/rpc/handler';
import { testPool } from 'rserpool/rpc/testing';
import { expect, onTestFinished, test } from 'vitest';
import { evaluate, examples } from './page-examples.ts';

interface Shop {
  onSale(): AsyncGenerator<string>;
}

function printedShop(page: string, heading: string, sales: EventEmitter): Shop {
  const scope = { liveStream, on, sales };
  return evaluate(`{ ${examples(page, heading)[0]} }`, scope) as Shop;
}

async function subscribe() {
  const sales = new EventEmitter();
  const shop = printedShop('rpc/streams.md', 'Subscriptions', sales);
  const pool = await testPool(shop, { methods: ['onSale'], log: silent });
  onTestFinished(() => pool[Symbol.asyncDispose]());
  const stream = pool.onSale()[Symbol.asyncIterator]();
  const first = stream.next();
  await until(() => sales.listenerCount('sale') === 1);
  sales.emit('sale', 'first');
  expect((await first).value).toBe('first');
  return { sales, rest: { [Symbol.asyncIterator]: () => stream } };
}

test('a stalled reader loses its listener, and gets an error after the events that were sent', async () => {
  const { sales, rest } = await subscribe();
  const saleAt = (index: number): string => String(index).padEnd(20_000);
  let emitted = 0;
  while (sales.listenerCount('sale') > 0 && emitted < 20_000) {
    sales.emit('sale', saleAt(emitted++));
    await setTimeout(1);
  }
  expect(sales.listenerCount('sale')).toBe(0);

  let read = 0;
  const readAll = async (): Promise<void> => {
    for await (const sale of rest) expect(sale).toBe(saleAt(read++));
  };
  await expect(readAll()).rejects.toMatchObject({ code: 'too-slow' });
  expect((emitted - read) * 20_000).toBeGreaterThan(16_000_000);
});

test('a reader that keeps up gets every burst, and leaves no listener behind', async () => {
  const { sales, rest } = await subscribe();
  const sellBurst = (from: number): void => {
    for (let index = from; index < from + 500; index++) sales.emit('sale', String(index));
  };
  let read = 0;
  sellBurst(0);
  for await (const sale of rest) {
    expect(sale).toBe(String(read++));
    if (read === 3_000) break;
    if (read % 500 === 0) sellBurst(read);
  }
  expect(read).toBe(3_000);
  await until(() => sales.listenerCount('sale') === 0);
});

test('after SIGTERM, a handler finishes its call and exits, and its subscription continues at the next instance', async () => {
  const routeWith = (sales: EventEmitter) => {
    const shop = printedShop('rpc/streams.md', 'Subscriptions', sales);
    const nextReceipt = async (): Promise<string> => String((await once(sales, 'receipt'))[0]);
    return handler(
      { ...shop, nextReceipt },
      { pool: 'shop', methods: ['onSale', 'nextReceipt'], key: '5a'.repeat(32), log: silent },
    );
  };
  const [oldSales, newSales] = [new EventEmitter(), new EventEmitter()];
  const [port = 0] = await freePorts(1);
  const exitCodes: number[] = [];
  const oldProcess = Object.assign(new EventEmitter(), { exit: (code: number) => exitCodes.push(code) });
  const recipe = examples('rpc/frameworks.md', 'Shutting down a `handler`')[0]?.replace('3000', String(port));
  const scope = { createServer, nodeListener, route: routeWith(oldSales), process: oldProcess };
  await once(evaluate(`(() => { ${recipe}; return server; })()`, scope) as Server, 'listening');

  const shop = connect<ReturnType<typeof routeWith>>(`http://127.0.0.1:${port}/shop`);
  const stream = shop.onSale()[Symbol.asyncIterator]();
  const before = stream.next();
  const receipt = shop.nextReceipt(undefined, { timeoutMs: 60_000 });
  await until(() => oldSales.listenerCount('sale') + oldSales.listenerCount('receipt') === 2);
  oldSales.emit('sale', 'before');
  expect((await before).value).toBe('before');

  oldProcess.emit('SIGTERM');
  oldSales.emit('receipt', 'paid');
  expect(await receipt).toBe('paid');
  const after = stream.next();
  await until(() => exitCodes.length > 0);
  expect(exitCodes).toEqual([0]);

  const next = createServer(nodeListener(routeWith(newSales))).listen(port, '127.0.0.1');
  onTestFinished(() => next.close().closeAllConnections());
  await until(() => newSales.listenerCount('sale') === 1);
  newSales.emit('sale', 'after');
  expect((await after).value).toBe('after');
  await stream.return?.();
});
