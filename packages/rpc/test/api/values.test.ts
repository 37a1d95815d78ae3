// `rserpool/rpc` sends plain data, or fails.
import { PassThrough, Readable } from 'node:stream';
import { runInNewContext } from 'node:vm';
import { describe, expect, test } from 'vitest';
import { CallError } from '../../src/index.ts';
import type { Call } from '../../src/index.ts';
import { all, servedPool } from '../calls-world.ts';
import { Decimal, notPlain } from './not-plain.ts';
import { errorOf } from '../step-support.ts';

/** Has the value at each place from which one can leave a server. */
function classOf(make: () => unknown) {
  return class {
    value: unknown;
    echo(input: unknown): unknown {
      return input;
    }
    async count(parts: AsyncIterable<unknown>): Promise<unknown[]> {
      return all(parts);
    }
    result(): unknown {
      return make();
    }
    async *item(): AsyncGenerator {
      yield await Promise.resolve(make());
    }
    field(): void {
      this.value = make();
    }
    error(): never {
      throw new CallError('declined', 'Declined.', { data: make() });
    }
    step(_: undefined, call: Call): Promise<unknown> {
      return call.step('quote', make);
    }
    part(_: undefined, call: Call): Promise<unknown[]> {
      return all(call.stream('quotes', () => [make()]));
    }
    stepError(_: undefined, call: Call): Promise<unknown> {
      return call.step('quote', () => this.error());
    }
  };
}

async function* partsOf(value: unknown): AsyncGenerator {
  yield await Promise.resolve(value);
}

test('every place rejects what would arrive as something else', async () => {
  let make: () => unknown;
  const { pool } = await servedPool(classOf(() => make()));
  const places = {
    input: ['invalid-argument', () => pool.session().echo(make())],
    upload: ['invalid-argument', () => pool.session().count(partsOf(make()))],
    result: ['not-data', () => pool.session().result()],
    item: ['not-data', () => all(pool.session().item())],
    field: ['not-data', () => pool.session().field()],
    error: ['not-data', () => pool.session().error()],
    step: ['unfinished', () => pool.session().step()],
    part: ['unfinished', () => pool.session().part()],
    stepError: ['unfinished', () => pool.session().stepError()],
  } as const;
  for (const [name, maker, reason] of notPlain) {
    make = maker;
    for (const [place, [code, call]] of Object.entries(places)) {
      const error = await errorOf(call());
      expect.soft(error.code, `${name} as ${place}`).toBe(code);
      expect.soft(error.message, `${name} as ${place}`).toContain(reason);
    }
  }
});

describe.each([
  [
    'rich data',
    () => ({ at: new Date(0), big: 1n, seen: new Set([new Map([[1, NaN]])]), bytes: Buffer.of(1) }),
  ],
  ['an object without a prototype', () => Object.assign(Object.create(null) as object, { a: 1 })],
  ['a property named constructor', () => ({ constructor: 'Ada' })],
  ['data of another realm', () => runInNewContext('({ list: [{ a: 1 }] })') as unknown],
])('%s', (_, make) => {
  test('passes at every place', async () => {
    const session = (await servedPool(classOf(make))).pool.session();
    await session.field();
    const arrived = [
      await session.echo(make()),
      ...(await session.count(partsOf(make()))),
      await session.result(),
      ...(await all(session.item())),
      (await errorOf(session.error())).data,
      await session.step(),
      ...(await session.part()),
      (await errorOf(session.stepError())).data,
    ];
    expect(arrived).toEqual(Array.from({ length: 8 }, make));
  });
});

test('a class whose defaults are no plain data is rejected at startup', async () => {
  class Line {
    count = 0;
  }
  class Cart {
    line = new Line();
    view(): void {
      return undefined;
    }
  }
  await expect(servedPool(Cart)).rejects.toThrow('this.line is an instance of Line');
});

test('an error whose data is rejected does not finish a call with steps', async () => {
  const keys = new Set<string>();
  class Order {
    async pay(_: undefined, call: Call): Promise<void> {
      await call.step('charge', ({ key }) => void keys.add(key));
      throw new CallError('too-late', 'Too late.', { data: new Decimal() });
    }
  }
  const order = (await servedPool(Order)).pool.session();
  const errors = [await errorOf(order.pay()), await errorOf(order.pay())];
  expect(errors.map(({ code, unfinished }) => [code, unfinished])).toEqual([
    ['not-data', true],
    ['not-data', true],
  ]);
  expect(keys.size).toBe(1);
});

test('an upload that one call has used is not sent empty by another', async () => {
  const { pool } = await servedPool({
    put: (parts: AsyncIterable<unknown>) => all(parts),
    ignore: (parts: AsyncIterable<unknown>) => typeof parts,
    reject: (parts: AsyncIterable<unknown>) => Promise.reject(new CallError('busy', typeof parts)),
  });
  for (const method of ['put', 'ignore'] as const) {
    const parts = partsOf('data');
    await pool[method](parts);
    expect((await errorOf(pool.put(parts))).message).toContain('Open a new stream');
  }
  const shared = partsOf('data');
  expect(await Promise.allSettled([pool.put(shared), pool.put(shared)])).toMatchObject([
    { value: ['data'] },
    { reason: { code: 'invalid-argument' } },
  ]);
  const unread = partsOf('data');
  await errorOf(pool.reject(unread));
  expect(await pool.put(unread)).toEqual(['data']);
});

test('a stream with another reader is no upload', async () => {
  const { pool } = await servedPool({ put: (parts: AsyncIterable<unknown>) => all(parts) });
  const [watched, piped, ended, paused] = [1, 2, 3, 4].map(() => Readable.from(['a', 'b'])) as [
    Readable,
    Readable,
    Readable,
    Readable,
  ];
  await all(ended);
  piped.pipe(new PassThrough());
  const errors = [watched.on('data', () => undefined), piped.pause(), ended].map((stream) =>
    errorOf(pool.put(stream)),
  );
  expect((await Promise.all(errors)).map(({ code }) => code)).toEqual(Array(3).fill('invalid-argument'));
  expect(await pool.put(paused.pause())).toEqual(['a', 'b']);
});

test("a handler's second loop over its upload fails, and a loop after a first chunk does not", async () => {
  const { pool } = await servedPool({
    twice: (parts: AsyncIterable<unknown>) => all(parts).then(() => all(parts)),
    sniff: async (parts: AsyncIterable<unknown>) => [
      (await parts[Symbol.asyncIterator]().next()).value as unknown,
      await all(parts),
    ],
  });
  expect((await errorOf(pool.twice(Readable.from(['a', 'b'])))).code).toBe('upload-lost');
  expect(await pool.sniff(Readable.from(['a', 'b']))).toEqual(['a', ['b']]);
});
