// What steps, and the closing of uploads, must leave alone.
import { IncomingMessage } from 'node:http';
import { Socket } from 'node:net';
import { expect, test, vi } from 'vitest';
import { type Call, silent } from '../../src/index.ts';
import { testPool } from '../sctp-test-pool.ts';
import { deferred } from '../../../pool/src/waiting.ts';
import { servedPool, withNewKey } from '../calls-world.ts';

test('an HTTP request that is an unread upload can still be answered', async () => {
  await using pool = await testPool({ put: (data: unknown) => typeof data }, { methods: ['put'] });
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
    { log: silent, methods: ['ship'] },
  );
  const order = (_: unknown, call: Call) =>
    call.step('ship', (parent) => inner.ship(1, { parent })).catch(() => 'refunded');
  await using outer = await testPool({ order }, { log: silent, methods: ['order'] });
  await expect(outer.order(1, withNewKey())).rejects.toMatchObject({ code: 'unfinished' });
});

test('a reader who leaves learns of a timeout that has crossed the start of the journal', async () => {
  const timeoutMs = 987_654;
  const [read, cancelled] = [deferred(), deferred()];
  using timers = vi.spyOn(globalThis, 'setTimeout');
  const expireNow = (): void => {
    const expire = timers.mock.calls.find(([, delayMs]) => delayMs === timeoutMs)?.[0] as () => void;
    using immediates = vi.spyOn(globalThis, 'setImmediate');
    expire();
    (immediates.mock.lastCall?.[0] as () => void)();
  };
  const { pool } = await servedPool({
    ping: () => 1,
    async *ask(_: undefined, call: Call) {
      call.signal.addEventListener('abort', () => cancelled.resolve());
      yield 1;
      await read.promise;
      const billed = call.step('bill', () => 1);
      expireNow(); // the journal has begun, and the client has not heard of it
      await billed;
    },
  });
  const items = pool.ask(undefined, { ...withNewKey(), timeoutMs })[Symbol.asyncIterator]();
  await items.next();
  read.resolve();
  await cancelled.promise;
  await pool.ping(); // its answer follows the end of the stream
  await expect(items.return?.()).rejects.toMatchObject({ code: 'timeout' });
});
