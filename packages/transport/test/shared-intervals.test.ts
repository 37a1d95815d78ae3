import { AsyncLocalStorage } from 'node:async_hooks';
import { afterEach, beforeEach, expect, it, onTestFinished, vi } from 'vitest';
import { SharedIntervals } from '../src/tcp/shared-intervals.ts';

beforeEach(() => void vi.useFakeTimers({ toFake: ['setInterval', 'clearInterval'] }));
afterEach(() => void vi.useRealTimers());

it('uses one timer for 64 callbacks, reuses free places, and leaves no timer behind', () => {
  const intervals = new SharedIntervals();
  const callback = vi.fn();
  const stops = Array.from({ length: 128 }, () => intervals.start(100, callback));
  stops[0]?.();
  stops.push(intervals.start(100, callback));
  expect(vi.getTimerCount()).toBe(2);
  vi.advanceTimersByTime(100);
  expect(callback).toHaveBeenCalledTimes(128);
  for (const stop of stops) stop();
  expect(vi.getTimerCount()).toBe(0);
  intervals.start(100, callback);
  vi.advanceTimersByTime(100);
  expect(callback).toHaveBeenCalledTimes(129);
});

it('keeps different intervals apart', () => {
  const intervals = new SharedIntervals();
  const calls: number[] = [];
  for (const intervalMs of [100, 250]) intervals.start(intervalMs, () => calls.push(intervalMs));
  vi.advanceTimersByTime(300);
  expect(calls).toEqual([100, 100, 250, 100]);
});

it('does not run a callback that an earlier one has just stopped', () => {
  const intervals = new SharedIntervals();
  const second = vi.fn();
  intervals.start(100, () => stopSecond());
  const stopSecond = intervals.start(100, second);
  vi.advanceTimersByTime(100);
  expect(second).not.toHaveBeenCalled();
});

it('runs each callback in the async context in which it was started', () => {
  const intervals = new SharedIntervals();
  const users = new AsyncLocalStorage<string>();
  const seen: (string | undefined)[] = [];
  const look = (): void => {
    seen.push(users.getStore());
    users.enterWith('changed');
  };
  for (const user of ['first', 'second']) users.run(user, () => intervals.start(100, look));
  intervals.start(100, look);
  vi.advanceTimersByTime(100);
  expect(seen).toEqual(['first', 'second', undefined]);
});

it('reports an exception as uncaught, and still runs the other callbacks', async () => {
  const uncaught = new Promise((resolve) => process.setUncaughtExceptionCaptureCallback(resolve));
  onTestFinished(() => process.setUncaughtExceptionCaptureCallback(null));
  const intervals = new SharedIntervals();
  const error = new Error('from a callback');
  const other = vi.fn();
  intervals.start(100, () => {
    throw error;
  });
  intervals.start(100, other);
  vi.advanceTimersByTime(100);
  expect(other).toHaveBeenCalledOnce();
  expect(await uncaught).toBe(error);
});
