import { expect, test, vi } from 'vitest';
import { all, servedPool } from '../calls-world.ts';
import { testPool } from '../../src/testing.ts';
import { silent } from '../../src/index.ts';
import type { Call, ClientHook } from '../../src/index.ts';
import { deferred } from '../../../pool/src/waiting.ts';
import { errorOf, unavailable } from '../step-support.ts';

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
