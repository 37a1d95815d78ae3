// Applications test their handlers with a Call that they make by hand. The type check of this file is half of the test.
import { expect, test } from 'vitest';
import type { Call, ServerHook, Step, StepFunction } from '../../src/index.ts';

const mock: Call = {
  pool: 'orders',
  method: 'pay',
  signal: new AbortController().signal,
  key: 'key-1',
  attempt: 1,
  meta: { user: 'ada' },
};

class Order {
  pay(cents: number, { key, meta }: Call): string {
    return `${meta['user']} pays ${cents} with ${key}`;
  }
  ship(_: undefined, { step, context }: Call<{ carrier: string }>): Promise<string> {
    return step('ship', ({ key }) => `${context.carrier} ${key}`);
  }
}

test('a handler and a hook take a Call with six members', async () => {
  const around: ServerHook = async ({ attempt }, next) => [attempt, await next()];
  const result = await around(mock, () => Promise.resolve(new Order().pay(5, mock)));
  expect(result).toEqual([1, 'ada pays 5 with key-1']);
});

test('a mock adds only the members that its handler uses', async () => {
  const runStep = (name: string, act: (step: Pick<Step, 'key'>) => unknown): Promise<unknown> =>
    Promise.resolve(act({ key: `${mock.key}/${name}` }));
  const step = runStep as StepFunction;
  expect(await new Order().ship(undefined, { ...mock, step, context: { carrier: 'post' } })).toBe(
    'post key-1/ship',
  );
});
