import { setImmediate as turn } from 'node:timers/promises';
import { expect, test } from 'vitest';
import type { Call, ServerHook } from '../../src/index.ts';
import { all, failureOf } from '../calls-world.ts';
import { servedPool } from './deprecated-world.ts';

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

class Mistakes {
  *withoutAsync(): Generator<number> {
    yield 1;
  }
  withoutAwait(): object {
    return { cents: turn(1) };
  }
  withoutInput(call: Call): unknown {
    return call.step('quote', () => 1);
  }
  response(_: unknown, call: Call): unknown {
    return call.step('fetch', () => new Response('1'));
  }
  streamInStep(_: unknown, call: Call): unknown {
    return call.step('lines', () => new Log().lines('', call));
  }
}

test.each([
  ['withoutAsync', [], "needs 'async *'"],
  ['withoutAwait', [], "is an 'await' missing?"],
  ['withoutInput', [], 'as in withoutInput(input, call)'],
  ['withoutInput', [{}], 'as in withoutInput(input, call)'],
  ['response', [], 'await response.json()'],
  ['streamInStep', [], "'call.stream'"],
  ['response', ['tea', 2], 'put all inputs into one object'],
  ['unlisted', [], "the server's option 'methods'"],
])('the error of %s with %j says what to do', async (method, args, remedy) => {
  const methods = Object.getOwnPropertyNames(Mistakes.prototype).filter((name) => name !== 'constructor');
  const { pool } = await servedPool(Mistakes, { strict: true, methods });
  const call = Reflect.get(pool.session(), method) as (...args: unknown[]) => Promise<unknown>;
  await expect(async () => call(...args)).rejects.toThrow(remedy);
});

test('a constructor that wants its dependencies is told of the context', async () => {
  class Cart {
    currency: string;
    constructor(shop: { currency: string }) {
      this.currency = shop.currency;
    }
  }
  await expect(servedPool(Cart, strict)).rejects.toThrow(/gets no arguments.*'context'/);
});

test('without strict, a Call has no member that it lacked in 0.4.0', async () => {
  // Never extend this list: a method that takes its Call for options would see the new name. See src/calls/server/call-members.ts.
  const released = `attempt beginRun checkpoint constructor context countInner countInnerEffects deadline hasEffects hasReadReceived
    identity innerOrder innerSignal key keyOfInner leftMs meta method onCancel onCredit onDeparture onPart outlives pool received
    sendAll signal step stream`;
  const namesOf = (object: object): string[] =>
    object === Object.prototype
      ? []
      : [...Object.getOwnPropertyNames(object), ...namesOf(Object.getPrototypeOf(object) as object)];
  const { pool } = await servedPool({ names: (_: undefined, call: Call) => namesOf(call) });
  expect(new Set(await pool.names())).toEqual(new Set(released.split(/\s+/)));
});

test.each([false, true])('a method that only tests `stream` finds it if strict: %s', async (isStrict) => {
  const handlers = { has: (_: undefined, options: object) => 'stream' in options };
  const { pool } = await servedPool(handlers, { strict: isStrict, unwind: true, methods: ['has'] });
  expect(await pool.has()).toBe(isStrict);
});
