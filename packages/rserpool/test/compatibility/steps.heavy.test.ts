import { describe, expect, test, vi } from 'vitest';
import { all } from '../calls-world.ts';
import { testPool } from '../../src/testing.ts';
import { silent } from '../../src/index.ts';
import type { Call, ClientHook, StepOptions } from '../../src/index.ts';
import { deferred } from '../../../pool/src/waiting.ts';
import { errorOf, unavailable } from '../step-support.ts';
import { servedOrder, servedPool } from './deprecated-world.ts';

test('programs keep their own step and stream', async () => {
  interface Own {
    step?: number;
    stream?: boolean;
  }
  const { pool } = await servedPool({
    options: (_: undefined, { step = 2, stream = false }: Own = {}) => [step, stream],
    counts: (_: undefined, call: Own) => (call.step = (call.step ?? 0) + 1),
    assigns: (_: undefined, call: Own) => Object.assign(call, { stream: true }).stream,
  });
  expect([await pool.options(), await pool.counts(), await pool.assigns()]).toEqual([[2, false], 1, true]);
});

test("an option 'stream' keeps its default beside another object's method of that name", async () => {
  const model = { stream: () => 'streamed' };
  await using pool = await testPool({
    ask: (_: unknown, { stream = false } = {}) => (stream ? model.stream() : 'whole'),
  });
  expect(await pool.ask(1)).toBe('whole');
});

const failsOnce = () => vi.fn(() => Promise.resolve(1)).mockImplementationOnce(unavailable);

test.each(['before', 'after'])('a stream can be resumed if a hook hedges %s its failure', async (when) => {
  const send = failsOnce();
  const hedgeTime = deferred();
  class Mailer {
    async *run(_: number, call: Call): AsyncGenerator<number> {
      yield await call.step('draft', () => 0);
      if (when === 'before') hedgeTime.resolve();
      yield await call.step('send', send);
      yield await call.step('file', () => 2);
    }
  }
  let hedge: Promise<unknown> | undefined;
  const around: ClientHook = (_, next) =>
    hedge === undefined ? Promise.race([next(), (hedge = hedgeTime.promise.then(next))]) : next();
  const mailer = (await servedPool(Mailer, { log: silent })).newClient({ around }).session();
  expect((await errorOf(all(mailer.run(0)))).code).toBe('unfinished');
  hedgeTime.resolve();
  await expect(hedge).rejects.toThrow('already failed');
  expect(await all(mailer.run(0))).toEqual([0, 1, 2]);
});

describe('a call with steps', () => {
  test.each<[string, (call: Call) => Promise<unknown>]>([
    ['call.received', ({ step, received }) => step('a', () => received)],
    ['call.checkpoint', (call) => call.step('a', () => 1).then(call.checkpoint)],
    ["step 'a': value", ({ step }) => step('a', () => () => 1)],
  ])('fails at once, and says: %s', async (text, run) => {
    const { pool } = await servedPool({ run: (_: undefined, call: Call) => run(call).catch(() => 'caught') });
    await expect(pool.run()).rejects.toThrow(text);
  });

  test('rejects its Call as the parent of a call inside a step', async () => {
    const { pool: bank } = await servedPool({ charge: (cents: number) => cents });
    const { pool } = await servedPool({
      outer: (_: undefined, parent: Call) => parent.step('a', () => bank.charge(1, { parent })),
    });
    await expect(pool.outer()).rejects.toThrow('{ parent: step }');
  });
});

test('an unfinished call says how to repeat it, also without a session or a key', async () => {
  const { order } = await servedOrder((call) => call.step('a', unavailable));
  await expect(order.run()).rejects.toThrow(/cause is resolved.*if it had neither/);
});

test('without keyTtlMs, a step that is continued two days later is repeated, with a warning', async () => {
  const charge = failsOnce();
  const { order, logged } = await servedOrder((call) => call.step('charge', charge));
  await errorOf(order.run());
  const laterMs = Date.now() + 48 * 3_600_000;
  using now = vi.spyOn(Date, 'now');
  now.mockReturnValue(laterMs);
  expect([await order.run(), logged('old step repeated').length]).toEqual([1, 1]);
});

test("a resumed call that a SyntaxError ends does not log 'call recovered'", async () => {
  const charge = failsOnce();
  const { order, logged } = await servedOrder(async (call) => {
    await call.step('charge', charge);
    throw new SyntaxError('not JSON');
  });
  await errorOf(order.run(0));
  await errorOf(order.run(0));
  expect(logged('call recovered')).toEqual([]);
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

test("with unwind, the AbortError of another call's run leaves a call unfinished", async () => {
  const charge = vi.fn();
  const login = failsOnce();
  let token: Promise<number> | undefined;
  const { order, pool } = await servedOrder(
    async (call) => {
      await call.step('charge', charge);
      await (token ??= call.step('token', login));
    },
    { unwind: true },
  );
  await errorOf(pool.session().run(0));
  expect((await errorOf(order.run(0))).unfinished).toBe(true);
  token = undefined;
  await order.run(0);
  expect(charge).toHaveBeenCalledTimes(2);
});
