import * as v from 'valibot';
import { expect, expectTypeOf, onTestFinished, test } from 'vitest';
import { z } from 'zod';
import { connect, serve } from '../../src/index.ts';
import type { StandardSchema } from '../../src/index.ts';
import { startRegistrar } from '../../../pool/test/world.ts';
import { key } from '../calls-world.ts';

class Order {
  apples = 0;

  add({ apples }: { apples: number; note?: string }): number {
    return (this.apples += apples);
  }

  async *each({ upTo }: { upTo: number }): AsyncGenerator<number> {
    for (let number = 1; number <= upTo; number++) yield await Promise.resolve(number);
  }
}

const schemas: readonly (readonly [string, StandardSchema<{ apples: number }>])[] = [
  ['zod', z.object({ apples: z.number().int().positive() })],
  ['valibot', v.object({ apples: v.pipe(v.number(), v.integer(), v.minValue(1)) })],
];

test.each(schemas)('a wrong input does not reach its handler: %s', async (_, add) => {
  const registrars = [(await startRegistrar()).asapAddress];
  const server = await serve('Orders', Order, {
    registrars,
    inputs: { add, each: z.object({ upTo: z.number().default(2) }) },
    methods: ['add', 'each'],
    key,
  });
  onTestFinished(() => server.abort());
  const orders = connect<typeof Order>('Orders', { registrars });
  onTestFinished(() => orders.close());
  const order = orders.session();
  expect(await order.add({ apples: 1 })).toBe(1);
  await expect(order.add({ apples: -1 })).rejects.toMatchObject({
    code: 'invalid-input',
    message: expect.stringMatching(/^add: input\.apples: ./) as unknown,
    data: [{ path: ['apples'], message: expect.any(String) as unknown }],
  });
  await expect(order.add(undefined as never)).rejects.toThrow(/^add: input: ./);
  expect(await order.add({ apples: 1 })).toBe(2);
  const numbers: number[] = [];
  for await (const number of order.each({} as never)) numbers.push(number);
  expect(numbers).toEqual([1, 2]); // the handler gets the schema's defaults
});

test.each([
  [{ ad: z.number() }, /inputs: expected one of the methods add, each, got 'ad'$/],
  [{ add: (input: unknown) => input }, /inputs\.add: expected a schema .* standardschema\.dev, got/],
])('mistakes are found when the server starts: %#', async (inputs, message) => {
  await expect(
    serve('Orders', Order, { inputs: inputs as never, methods: ['add', 'each'], key }),
  ).rejects.toMatchObject({
    code: 'invalid-argument',
    message: expect.stringMatching(message) as unknown,
  });
});

test('a schema has to fit the class', () => {
  const greeter = { hello: (name: string) => name };
  expectTypeOf(() => {
    // @ts-expect-error apples are a number
    void serve('Orders', Order, { methods: ['add'], inputs: { add: z.object({ apples: z.string() }) } });
    // @ts-expect-error there is no such method
    void serve('Orders', Order, { methods: ['add'], inputs: { ad: z.object({ apples: z.number() }) } });
    void serve('greeter', greeter, { inputs: { hello: v.string() }, methods: ['hello'] });
    // @ts-expect-error it takes a text
    void serve('greeter', greeter, { inputs: { hello: v.number() }, methods: ['hello'] });
  }).toBeFunction();
});
