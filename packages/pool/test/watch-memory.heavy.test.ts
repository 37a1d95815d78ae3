import { getEventListeners } from 'node:events';
import { assert, expect, onTestFinished, test, vi } from 'vitest';
import { PoolUser } from '../src/index.ts';
import { echo, newUser, startElement, startRegistrar } from './world.ts';

test('a watch adds no listener to its signal for each update of the pool', async () => {
  const registrar = await startRegistrar();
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
  expect(getEventListeners(signal, 'abort')).toHaveLength(listenerCount);
});
