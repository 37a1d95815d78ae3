import { PassThrough } from 'node:stream';
import { text } from 'node:stream/consumers';
import { setImmediate as settle } from 'node:timers/promises';
import { afterEach, beforeEach, expect, test, vi } from 'vitest';
import { guardPipe } from '../src/run/pipe-guard.ts';

beforeEach(() => void vi.useFakeTimers({ toFake: ['setTimeout', 'performance'] }));
afterEach(() => void vi.useRealTimers());

test.each([
  [1_000, '1\n2'],
  [4_950, 'cut'],
  [6_000, 'cut'],
  [9_000, '1\n2'],
])('with SIGHUP at 5,000 ms, a pipe that ends at %i ms gives %j', async (endMs, expected) => {
  const pipe = new PassThrough();
  const hangUp = new AbortController();
  const seen: string[] = [];
  const guarded = guardPipe(pipe, hangUp.signal, () => seen.push('cut'));
  setTimeout(() => hangUp.abort(), 5_000);
  setTimeout(() => pipe.end('1\n2'), endMs);
  await vi.advanceTimersByTimeAsync(10_000);
  void text(guarded).then((all) => seen.push(all));
  await settle();
  expect(seen).toEqual([expected]);
});

test('the death of a writer that was blocked by a full pipe is noticed', async () => {
  const pipe = new PassThrough();
  const hangUp = new AbortController();
  const onCut = vi.fn<() => void>();
  guardPipe(pipe, hangUp.signal, onCut);
  for (let mib = 0; mib < 17; mib++) pipe.write(Buffer.alloc(2 ** 20));
  await settle();
  expect(pipe.isPaused()).toBe(true);
  hangUp.abort();
  pipe.end();
  await settle();
  await vi.advanceTimersByTimeAsync(10_000);
  expect(onCut).toHaveBeenCalledOnce();
});
