import { setImmediate as turn } from 'node:timers/promises';
import { expect, test } from 'vitest';
import type { Call, ServerHook } from '../src/index.ts';
import { all, failureOf, servedPool } from './calls-world.ts';

class Log {
  line = 0;
  second(_: undefined, given: unknown = false): string {
    return typeof given;
  }
  commit(_: undefined, call: Call): Promise<void> {
    return call.checkpoint();
  }
  async *lines(effect: string, call: Call): AsyncGenerator<number | string> {
    for (let line = call.received; line < 2; line++) {
      if (effect === 'state') this.line++;
      yield await turn(effect === 'key' ? call.key : line);
    }
  }
}
const strict = { strict: true, methods: ['second', 'commit', 'lines'] };

test('strict needs methods, always passes the Call, and has no checkpoint', async () => {
  await expect(servedPool(Log, { strict: true })).rejects.toThrow("'methods'");
  const log = (await servedPool(Log, strict)).pool.session();
  expect(await log.second()).toBe('object');
  await expect(log.commit()).rejects.toThrow("no 'checkpoint'");
});

test('a stream that reads received fails without a failover, unless it only reads', async () => {
  const log = (await servedPool(Log, strict)).pool.session();
  expect(await all(log.lines('none'))).toEqual([0, 1]);
  for (const effect of ['state', 'key'])
    await expect(all(log.lines(effect))).rejects.toThrow("'call.received'");
});

test('a hook may print or keep the end of a stream, and fails if it filters', async () => {
  let kept: unknown;
  const hooks: Record<string, ServerHook> = {
    prints: (_, next) => next().then((result) => (JSON.stringify([result]), result)),
    keeps: async (_, next) => (kept ??= await next()),
    async *filters(_, next) {
      yield* (await next()) as AsyncIterable<unknown>;
    },
  };
  const around: ServerHook = (call, next) => hooks[call.meta['hook'] ?? '']?.(call, next);
  const log = (await servedPool(Log, { ...strict, around })).pool.session();
  await expect(all(log.lines('none', { meta: { hook: 'filters' } }))).rejects.toThrow("'mapItems'");
  for (const hook of ['prints', 'keeps', 'keeps'])
    expect(await all(log.lines('none', { meta: { hook } }))).toEqual([0, 1]);
});

test('a stream that times out commits nothing', async () => {
  class Meter {
    count = 0;
    async *run(): AsyncGenerator<number> {
      for (;;) yield await turn(++this.count);
    }
    view(): number {
      return this.count;
    }
  }
  const meter = (await servedPool(Meter, { strict: true, methods: ['run', 'view'] })).pool.session();
  await meter.view();
  const [code] = await failureOf(all(meter.run(undefined, { timeoutMs: 50 })));
  expect([code, await meter.view()]).toEqual(['timeout', 0]);
});
