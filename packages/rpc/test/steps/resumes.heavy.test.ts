import { Readable } from 'node:stream';
import { until } from '@rserpool/testkit/until';
import { describe, expect, onTestFinished, test, vi } from 'vitest';
import { CallError, silent } from '../../src/index.ts';
import type { Call } from '../../src/index.ts';
import { deferred } from '../../../pool/src/waiting.ts';
import { all, servedPool } from '../calls-world.ts';
import { errorOf, servedOrder, unavailable } from '../step-support.ts';
import { appOf } from '../web-app.ts';

const failsOnce = () => vi.fn(() => Promise.resolve(1)).mockImplementationOnce(unavailable);

describe.each(['Node', 'browser'])('overlapping resumes of a stateless call in the %s client', (client) => {
  async function start(body: (call: Call) => Promise<unknown>): Promise<() => Promise<unknown>> {
    const service = { run: (_: number, call: Call) => body(call) };
    const options = { methods: ['run'] as const, log: silent };
    const pool =
      client === 'Node'
        ? (await servedPool(service, options)).newClient({ silenceTimeoutMs: 60_000 })
        : appOf<typeof service>(1, { ...options, owner: () => 'ada' }, service).open();
    onTestFinished(() => pool.close());
    return () => pool.run(0, { key: 'order', timeoutMs: 60_000 });
  }

  test('both replay the journal, which is dropped when the call finishes', async () => {
    const mail = failsOnce();
    let price = 100;
    const run = await start(async (call) => {
      const quote = await call.step('quote', () => price++);
      await call.step('mail', mail);
      return quote;
    });
    await errorOf(run());
    expect(await Promise.all([run(), run()])).toEqual([100, 100]);
    expect(await run()).toBe(101);
  });

  test('do not ship a refunded order', async () => {
    const ship = vi.fn();
    let isFixed = false;
    const run = await start(async (call) => {
      await call.step('charge', () => 1);
      if (isFixed) return call.step('ship', ship);
      await call.step('refund', () => 1);
      throw new TypeError('a bug');
    });
    await errorOf(run());
    isFixed = true;
    for (const error of await Promise.all([errorOf(run()), errorOf(run())]))
      expect(error.code).toBe('reconciliation-required');
    expect(ship).not.toHaveBeenCalled();
  });
});

test('a replay warns if it reaches a step too late for the recorded order', async () => {
  const mail = failsOnce();
  const { order, logged } = await servedOrder(async (call) => {
    const fastEnded = deferred();
    const slow = call.step('slow', () => fastEnded.promise);
    if (mail.mock.calls.length > 0) await slow; // as behind a limiter that has one slot left
    await call.step('fast', () => 1);
    fastEnded.resolve();
    await slow;
    await call.step('mail', mail);
  });
  await errorOf(order.run(0));
  expect(logged('steps reordered')).toEqual([]);
  await order.run(0);
  expect(logged('steps reordered')).toMatchObject([{ level: 'warn', step: 'fast' }]);
});

test("the AbortError of another call's run leaves a call unfinished", async () => {
  const charge = vi.fn();
  const login = failsOnce();
  let token: Promise<number> | undefined;
  const { order, pool } = await servedOrder(async (call) => {
    await call.step('charge', charge);
    await (token ??= call.step('token', login));
  });
  await errorOf(pool.session().run(0));
  expect((await errorOf(order.run(0))).unfinished).toBe(true);
  token = undefined;
  await order.run(0);
  expect(charge).toHaveBeenCalledTimes(2);
});

test.each([
  [new SyntaxError('not JSON'), 0],
  [new CallError('declined', 'no funds'), 1],
])("a resumed call that throws %s logs 'call recovered' %i times", async (error, count) => {
  const charge = failsOnce();
  const { order, logged } = await servedOrder(async (call) => {
    await call.step('charge', charge);
    throw error;
  });
  await errorOf(order.run(0));
  await errorOf(order.run(0));
  expect(logged('call recovered')).toHaveLength(count);
});

test.each([
  ['web', (cancel: () => void) => new ReadableStream({ cancel })],
  ['Node', (onClose: () => void) => new Readable({ read: () => undefined }).on('close', onClose)],
])('a stalled %s stream is closed at each timeout, which is not recorded as its end', async (_, open) => {
  let closed = 0;
  const { order } = await servedOrder((call) =>
    all(
      closed < 2
        ? call.stream('body', () => open(() => closed++), { timeoutMs: 5, retries: 1, retryDelayMs: 0 })
        : call.stream('body', () => ReadableStream.from([1, 2])),
    ),
  );
  expect((await errorOf(order.run(0))).code).toBe('unfinished');
  await until(() => closed === 2);
  expect(await order.run(0)).toEqual([1, 2]);
});

test('a promise in place of the function of a step is named', async () => {
  const { order } = await servedOrder((call) => call.step('charge', Promise.resolve() as never));
  await expect(order.run(0)).rejects.toThrow("step 'charge' got a promise instead of a function");
});

test('a retry does not take a stream that was cancelled for an empty one', async () => {
  const body = new ReadableStream();
  const log = vi.fn();
  const { order } = await servedOrder(
    (call) => all(call.stream('body', () => body, { timeoutMs: 5, retries: 1, retryDelayMs: 0 })),
    { log },
  );
  await expect(order.run(0)).rejects.toMatchObject({ code: 'unfinished' });
  expect(JSON.stringify(log.mock.calls)).toContain('locked');
});

test('a web stream with its own iterator is read through it', async () => {
  const body = ReadableStream.from(['1', '2']);
  async function* parsed(): AsyncGenerator<number> {
    for await (const chunk of body.values()) yield Number(chunk);
  }
  Object.assign(body, { [Symbol.asyncIterator]: parsed });
  const { order } = await servedOrder((call) => all(call.stream('body', () => body)));
  expect(await order.run(0)).toEqual([1, 2]);
});
