// The error for a common mistake in a handler says what to do.
import { setImmediate as turn } from 'node:timers/promises';
import { expect, test } from 'vitest';
import type { Call } from '../../src/index.ts';
import { servedPool } from '../calls-world.ts';

async function* lines(): AsyncGenerator<string> {
  yield await turn('line');
}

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
  secondInput(cents: number, count: number): number {
    return cents * count;
  }
  streamInStep(_: unknown, call: Call): unknown {
    return call.step('lines', lines);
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
  ['secondInput', [5], 'the second parameter of a handler is its Call'],
  ['unlisted', [], "the server's option 'methods'"],
])('the error of %s with %j says what to do', async (method, args, remedy) => {
  const { pool } = await servedPool(Mistakes);
  const call = Reflect.get(pool.session(), method) as (...args: unknown[]) => Promise<unknown>;
  await expect(async () => call(...args)).rejects.toThrow(remedy);
});

test('a constructor that wants its dependencies is told of the context', async () => {
  class Cart {
    currency: string;
    constructor(shop: { currency: string }) {
      this.currency = shop.currency;
    }
    view(): string {
      return this.currency;
    }
  }
  await expect(servedPool(Cart)).rejects.toThrow(/gets no arguments.*'context'/);
});

test('the second parameter gets the Call, also if it has a default', async () => {
  const { pool } = await servedPool({ typeOfSecond: (_: undefined, given: unknown = false) => typeof given });
  expect(await pool.typeOfSecond()).toBe('object');
});
