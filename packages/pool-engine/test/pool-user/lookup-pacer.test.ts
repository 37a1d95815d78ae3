import { expect, it } from 'vitest';
import { testPool } from '../registrar-hunt/asap-world.ts';
import { connected } from './connected-user.ts';
import { resolvesTo } from './test-user.ts';

/** A little more than a round trip to the registrar. */
const answerMs = 20;

/** A user whose lookups of an empty pool have used up their burst. */
function inOutage() {
  const { world, registrar, user } = connected();
  const results: (number | string)[] = [];
  const select = (timeLimitMs: number) =>
    user.engine.select(
      testPool,
      (result) => results.push(result.ok ? result.element.elementId : result.reason),
      {
        exclude: new Set(),
        timeLimitMs,
      },
    );
  registrar.answer = resolvesTo();
  for (let count = 0; count < 50; count++) {
    user.select();
    world.clock.runFor(answerMs);
  }
  return { world, registrar, user, results, select };
}

it('waiting callers share ten lookups a second, and each gets an answer', () => {
  const { world, registrar, results, select } = inOutage();
  const before = registrar.got('handle-resolution').length;
  for (let count = 0; count < 500; count++) {
    select(10_000);
    world.clock.runFor(10);
  }
  expect(registrar.got('handle-resolution').length - before).toBeLessThanOrEqual(50);
  world.clock.runFor(200);
  expect(results).toEqual(Array(500).fill('no-element'));
});

it('a held caller finds a server that has just registered, unless it has cancelled', () => {
  const { world, registrar, results, select } = inOutage();
  registrar.answer = resolvesTo(7);
  select(10_000);
  select(10_000).cancel();
  world.clock.runFor(200 + answerMs);
  expect(results).toEqual([7]);
});

it('a caller with a short timeout is not held', () => {
  const { world, registrar, results, select } = inOutage();
  registrar.answer = resolvesTo(7);
  select(100);
  world.clock.runFor(answerMs);
  expect(results).toEqual([7]);
});

it('a resolution is not held, and its server releases the others', () => {
  const { world, registrar, user, results, select } = inOutage();
  select(10_000);
  registrar.answer = resolvesTo(7);
  user.resolve();
  world.clock.runFor(answerMs);
  expect(user.resolutions).toMatchObject([{ ok: true }]);
  world.clock.runFor(answerMs);
  expect(results).toEqual([7]);
});

it('stopping the user answers the held callers', () => {
  const { user, results, select } = inOutage();
  select(10_000);
  user.engine.stop();
  expect(results).toEqual(['no-registrar']);
});
