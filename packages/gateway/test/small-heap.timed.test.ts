// The gateway must read a request's headers within 10 seconds and its body within 30, so this test cannot share the CPU.
import { test } from 'vitest';
import { expectSuccessOrOverload, list, startApp } from './small-heap.ts';

test('concurrent wide JSON requests succeed or get overloaded', async () => {
  const { post } = await startApp();
  const body = `[${list('{}', 330_000)}]`;
  await expectSuccessOrOverload(() => post.json(body));
});
