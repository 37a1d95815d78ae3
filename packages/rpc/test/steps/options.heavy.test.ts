import { afterEach, describe, expect, test, vi } from 'vitest';
import { CallError } from '../../src/index.ts';
import type { Call, Step, StepOptions } from '../../src/index.ts';
import { never } from '../../../pool/src/waiting.ts';
import { all, servedPool } from '../calls-world.ts';
import { errorOf, servedOrder, unavailable } from '../step-support.ts';

const dayMs = 24 * 3_600_000;
const retryTwice = { retries: 2, retryDelayMs: 1 };

afterEach(() => void vi.restoreAllMocks());

describe('retries', () => {
  test.each([
    [2, 'paid'],
    [3, 'unfinished'],
  ])(
    'after %i failures of another pool, three attempts with one key end as %s',
    async (failures, outcome) => {
      const keys: string[] = [];
      const { pool: bank } = await servedPool({
        charge: async (_: number, { key }: Call) => (keys.push(key) <= failures ? unavailable() : 'paid'),
      });
      const { order } = await servedOrder((call) =>
        call.step('charge', (parent) => bank.charge(keys.length, { parent }), retryTwice),
      );
      const result = await order.run().catch((error: unknown) => (error as CallError).code);
      expect([result, keys.length, new Set(keys).size]).toEqual([outcome, 3, 1]);
    },
  );

  test('do not repeat a CallError', async () => {
    const charge = vi.fn(() => Promise.reject(new CallError('declined', 'no funds')));
    const { order } = await servedOrder((call) => call.step('charge', charge, retryTwice));
    expect([(await errorOf(order.run())).code, charge.mock.calls.length]).toEqual(['declined', 1]);
  });

  test('stop when the caller leaves during a backoff', async () => {
    const stop = new AbortController();
    const charge = vi.fn(() => (stop.abort(), unavailable()));
    const { order } = await servedOrder((call) =>
      call.step('charge', charge, { retries: 9, retryDelayMs: dayMs }),
    );
    await (
      await errorOf(order.run(1, { signal: stop.signal }))
    ).done;
    expect(charge).toHaveBeenCalledOnce();
  });

  test('continue a source after its recorded parts', async () => {
    async function* source({ parts }: { parts: unknown[] }): AsyncGenerator<number> {
      yield parts.length;
      if (parts.length < 2) await unavailable();
    }
    const { order } = await servedOrder((call) => all(call.stream('answer', source, retryTwice)));
    expect(await order.run()).toEqual([0, 1, 2]);
  });

  test('inside a step may repeat a failed inner call, but not with another input or after a success', async () => {
    let requests = 0;
    const { pool: bank } = await servedPool({
      charge: async (card: string) => (++requests === 1 ? unavailable() : card),
    });
    const { order } = await servedOrder((call) =>
      call.step('charge', async (parent) => {
        const charge = async (card: string) => bank.charge(card, { parent });
        const outcomes = [];
        for (const card of ['a', 'b', 'a', 'a'])
          outcomes.push(await charge(card).catch((error: unknown) => (error as Error).name));
        return outcomes;
      }),
    );
    expect(await order.run()).toEqual(['CallError', 'TypeError', 'a', 'TypeError']);
  });
});

test('timeoutMs aborts each attempt, and the error names the step', async () => {
  const signals: AbortSignal[] = [];
  const hang = ({ signal }: Step) => (signals.push(signal), never());
  const { order } = await servedOrder((call) => call.step('report', hang, { ...retryTwice, timeoutMs: 5 }));
  await expect(order.run()).rejects.toThrow("step 'report': timed out after 5 ms");
  expect(signals.map(({ reason }) => (reason as Error).name)).toEqual(Array(3).fill('TimeoutError'));
});

describe('a step that is continued two days later', () => {
  async function continueLate(options: StepOptions) {
    const keys: string[] = [];
    const served = await servedOrder(async (call) => {
      await call.step('quote', () => 1, { keyTtlMs: 0 }); // recorded, so its age does not matter
      return call.step('charge', ({ key }) => (keys.push(key) === 1 ? unavailable() : 'paid'), options);
    });
    await errorOf(served.order.run());
    vi.spyOn(Date, 'now').mockReturnValue(Date.now() + 2 * dayMs);
    return { ...served, keys };
  }

  test('is not repeated after its keyTtlMs, until the call is given up', async () => {
    const { order, keys } = await continueLate({ keyTtlMs: dayMs });
    const expected = { code: 'reconciliation-required', data: { step: 'charge', key: keys[0] } };
    expect([await errorOf(order.run()), await errorOf(order.run()), keys.length]).toMatchObject([
      expected,
      expected,
      1,
    ]);
    await order.save({ abandon: true });
    expect(await order.run()).toBe('paid');
  });

  test('is repeated within its keyTtlMs, without a warning', async () => {
    const { order, logged } = await continueLate({ keyTtlMs: 3 * dayMs });
    expect([await order.run(), logged('old step repeated').length]).toEqual(['paid', 0]);
  });
});

test.each([
  [{ retries: -1 }, "step 'charge': retries: expected a whole number"],
  [{ timeoutMs: '5s' }, 'timeoutMs: expected a number'],
  [{ timeout: 5 }, "did you mean 'timeoutMs'"],
])('the options %j fail the call before the step runs', async (options, message) => {
  const charge = vi.fn();
  const { order } = await servedOrder((call) => call.step('charge', charge, options as StepOptions));
  await expect(order.run()).rejects.toThrow(message);
  expect(charge).not.toHaveBeenCalled();
});
