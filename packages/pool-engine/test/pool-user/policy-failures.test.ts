import { expect, it } from 'vitest';
import { describeThrown } from '../../src/policies/policy-guard.ts';
import { faultyPolicy, slip, valued } from '../policies/faulty-policy.ts';
import { connected, withPolicy } from './connected-user.ts';
import { response } from './test-user.ts';

it.each([
  ['createOrder', 2],
  ['add', 2],
  ['select', 2],
  ['accepts', 'no-element'],
] as const)("while a client's own policy fails in %s, it selects %s", (method, selected) => {
  const { policies, faults } = faultyPolicy();
  const { world, registrar, user } = connected({ policies, staleCacheMs: 30_000 });
  const elements = [withPolicy(2, valued(2)), withPolicy(1, valued(1))];
  registrar.answer = () => [response(elements, { policy: valued(2) })];
  const select = (): unknown => {
    user.select();
    world.clock.runFor(20);
    return user.selections.at(-1);
  };
  faults[method] = slip;
  expect([select(), select()]).toEqual([selected, selected]); // 2 is the registrar's choice
  faults[method] = undefined;
  select();
  expect(select()).toBe(1);
});

it.each([
  [null, 'null'],
  [Object.create(null), 'a value that has no text'],
  [new Error('\x1b[2J'), '\\u{1b}[2J'],
])('whatever a policy throws has a text that is safe to print: %#', (thrown: unknown, message) => {
  expect(describeThrown(thrown).message).toBe(message);
});
