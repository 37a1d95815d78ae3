import { expect, it, onTestFinished, vi } from 'vitest';
import { waitForTurn } from '../src/tcp/turns.ts';

it('an exception of one association leaves the others their turns', async () => {
  const uncaught = vi.fn<(error: unknown) => void>();
  const failure = new Error('broken handler');
  process.setUncaughtExceptionCaptureCallback(uncaught);
  onTestFinished(() => process.setUncaughtExceptionCaptureCallback(null));
  waitForTurn(() => {
    throw failure;
  });
  await new Promise<void>((resolve) => {
    waitForTurn(resolve);
  });
  expect(uncaught.mock.calls).toEqual([[failure]]);
});
