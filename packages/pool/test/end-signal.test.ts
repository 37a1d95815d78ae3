import { expect, test } from 'vitest';
import { EndSignal } from '../src/pool-element/end-signal.ts';

test.each(['before', 'after'])('a signal that is read %s the end has the first reason', (when) => {
  const end = new EndSignal();
  const early = when === 'before' ? end.signal : undefined;
  expect(() => end.throwIfAborted()).not.toThrow();

  end.abort('lost');
  end.abort('closed');

  expect(end.signal).toBe(early ?? end.signal);
  expect(end.signal.reason).toMatchObject({ code: 'closed', message: '[closed] the session is over: lost' });
  expect(() => end.throwIfAborted()).toThrow(end.signal.reason as Error);
});
