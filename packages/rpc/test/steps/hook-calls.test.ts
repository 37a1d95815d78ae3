// The Call that a server's hook gets, and that it may pass on to the handler's code.
import { AsyncLocalStorage } from 'node:async_hooks';
import { expect, onTestFinished, test } from 'vitest';
import type { Call, ServerHook } from '../../src/index.ts';
import { all } from '../calls-world.ts';
import { errorOf, servedOrder, unavailable } from '../step-support.ts';

test("a handler can make steps through its hook's Call, also in a replay", async () => {
  const current = new AsyncLocalStorage<Call>();
  onTestFinished(() => current.disable());
  let runs = 0;
  const body = async (): Promise<unknown> => {
    const { step, stream } = current.getStore() ?? expect.unreachable();
    const words = await all(stream('words', () => [`run ${++runs}`]));
    await step('mail', () => ++runs === 2 && unavailable());
    return words;
  };
  const { order } = await servedOrder(body, { around: (call, next) => current.run(call, next) });
  expect((await errorOf(order.run())).code).toBe('unfinished');
  expect(await order.run()).toEqual(['run 1']);
});

test('a hook cannot start a step itself', async () => {
  const around: ServerHook = (call, next) => call.step('audit', () => 1).then(next);
  const { order } = await servedOrder(() => Promise.resolve(1), { around });
  await expect(order.run()).rejects.toThrow('a step cannot start in a hook');
});

test("a hook can replace step and stream by an application's own members", async () => {
  const around: ServerHook = (call, next) => (Object.assign(call, { step: 2, stream: false }), next());
  const { order } = await servedOrder(({ step, stream }) => Promise.resolve([step, stream]), { around });
  expect(await order.run()).toEqual([2, false]);
});
