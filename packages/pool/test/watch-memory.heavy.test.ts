import { getEventListeners } from 'node:events';
import { assert, expect, onTestFinished, test, vi } from 'vitest';
import { PoolUser } from '../src/index.ts';
import { echo, newUser, startElement, startRegistrar } from './world.ts';

test('a watch adds nothing to its signal for each update of the pool', async () => {
  const registrar = await startRegistrar();
  const combine = vi.spyOn(AbortSignal, 'any'); // on Node 20, each call leaves an entry in its sources
  const members = vi.spyOn(PoolUser.prototype, 'members');
  onTestFinished(() => void vi.restoreAllMocks());
  const watch = newUser([registrar]).watch('TestPool');
  await watch.next();
  const signal = members.mock.calls[0]?.[1]?.signal;
  assert(signal !== undefined);
  const listenerCount = getEventListeners(signal, 'abort').length;
  for (let size = 1; size <= 3; size++) {
    await startElement([registrar], { serve: echo('') });
    expect((await watch.next()).value).toHaveLength(size);
  }
  expect(combine.mock.calls.flat(2)).not.toContain(signal);
  expect(getEventListeners(signal, 'abort')).toHaveLength(listenerCount);
});
