import { setImmediate as nextTurn } from 'node:timers/promises';
import { setFlagsFromString } from 'node:v8';
import { runInNewContext } from 'node:vm';
import { expect, test } from 'vitest';
import { NodeHost } from '../../src/link/node-host.ts';

setFlagsFromString('--expose-gc');
const collectGarbage = runInNewContext('gc') as () => void;

/** Passes an object to an immediate, as Node does with each TLS socket that closes. */
function passToImmediate(): WeakRef<object> {
  const argument = {};
  setImmediate<[object]>(() => undefined, argument);
  return new WeakRef(argument);
}

test.each([0, 1])('an expired timer of %i ms retains no other immediate of its turn', async (delayMs) => {
  let expiries = 0;
  const timer = new NodeHost().setTimer(delayMs, () => expiries++);
  const hasExpired = (): boolean => expiries > 0;
  const passed: WeakRef<object>[] = [];
  while (!hasExpired()) {
    passed.push(passToImmediate());
    await nextTurn();
  }
  await nextTurn();
  collectGarbage();
  expect(passed.filter((argument) => argument.deref() !== undefined)).toHaveLength(0);
  timer.cancel(); // engines keep their expired timers too
});
