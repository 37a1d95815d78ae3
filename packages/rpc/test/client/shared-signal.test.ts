// Adding a listener searches all that a signal has, so one for each call would make a batch take quadratic time.
import { getEventListeners } from 'node:events';
import { setImmediate as turn } from 'node:timers/promises';
import { expect, test } from 'vitest';
import type { ConnectOptions } from '../../src/index.ts';
import { never } from '../../../pool/src/waiting.ts';
import { failureOf, servedPool } from '../calls-world.ts';

const callCount = 20;
const service = { echo: (value: number) => value, hang: () => never() };
const listenerCount = (signal: AbortSignal): number => getEventListeners(signal, 'abort').length;

const clients: [string, ConnectOptions][] = [
  ['no hook', {}],
  ['a hook that tries at once', { around: (_, next) => next() }],
  ['a hook that waits first', { around: (_, next) => turn().then(next) }],
];

test.each(clients)('calls with %s share one listener, and remove it at their end', async (_, options) => {
  const pool = (await servedPool(service)).newClient(options);
  const { signal } = new AbortController();
  const values = Array.from({ length: callCount }, (_, index) => index);
  const calls = values.map((value) => pool.echo(value, { signal }));
  expect(listenerCount(signal)).toBe(1);
  expect(await Promise.all(calls)).toEqual(values);
  expect(listenerCount(signal)).toBe(0);
});

test.each(clients)('the signal aborts all calls with %s', async (_, options) => {
  const pool = (await servedPool(service)).newClient(options);
  const stop = new AbortController();
  const calls = Array.from({ length: callCount }, () => pool.hang(undefined, { signal: stop.signal }));
  stop.abort();
  for (const [code] of await Promise.all(calls.map(failureOf))) expect(code).toBe('aborted');
  expect(listenerCount(stop.signal)).toBe(0);
});
