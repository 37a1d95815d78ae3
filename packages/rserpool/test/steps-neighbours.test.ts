// What steps, and the closing of uploads, must leave alone.
import { IncomingMessage } from 'node:http';
import { Socket } from 'node:net';
import { expect, test } from 'vitest';
import { type Call, silent } from '../src/index.ts';
import { testPool } from '../src/testing.ts';

test("an option 'stream' keeps its default beside another object's method of that name", async () => {
  const model = { stream: () => 'streamed' };
  await using pool = await testPool({
    ask: (_: unknown, { stream = false } = {}) => (stream ? model.stream() : 'whole'),
  });
  expect(await pool.ask(1)).toBe('whole');
});

test('an HTTP request that is an unread upload can still be answered', async () => {
  await using pool = await testPool({ put: (data: unknown) => typeof data });
  const request = new IncomingMessage(new Socket());
  expect([await pool.put(request), await pool.put(1), request.destroyed]).toEqual([
    'object',
    'number',
    false,
  ]);
});

test("another pool's refusal of steps is no verdict that a handler could catch", async () => {
  await using inner = await testPool(
    { ship: (_: unknown, call: Call) => call.step(`${call.received}`, () => 1) },
    { log: silent },
  );
  const order = (_: unknown, call: Call) =>
    call.step('ship', (parent) => inner.ship(1, { parent })).catch(() => 'refunded');
  await using outer = await testPool({ order }, { log: silent });
  await expect(outer.order(1)).rejects.toMatchObject({ code: 'unfinished' });
});
