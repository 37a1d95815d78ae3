import { realProcess } from '@rserpool/runtime';
import { expect, test, vi } from 'vitest';
import { isCausedByDiscard, newDiscardError } from '../../src/steps/discarded-rejections.ts';

test("a discarded run's error is absorbed as a rejection, and reaches the process as an uncaught exception", () => {
  const emitter = realProcess as { emit: (event: string, ...args: unknown[]) => boolean };
  const { emit } = emitter;
  const reached = vi.fn(() => false);
  emitter.emit = reached;
  try {
    const error = newDiscardError();
    const handled = [
      emitter.emit('unhandledRejection', error, Promise.resolve()),
      emitter.emit('uncaughtException', error, 'uncaughtException'),
    ];
    expect(handled).toEqual([true, false]);
    expect(reached.mock.calls).toEqual([['uncaughtException', error, 'uncaughtException']]);
  } finally {
    emitter.emit = emit;
  }
});

test("other rejections are no discarded run's, even if they cannot be read", () => {
  const unreadable = Object.defineProperty(new Error(), 'cause', {
    get() {
      throw new Error('unreadable');
    },
  });
  const reasons = [new Error('', { cause: newDiscardError() }), new Error(), 'text', unreadable];
  expect(reasons.map((reason) => isCausedByDiscard(reason))).toEqual([true, false, false, false]);
});
