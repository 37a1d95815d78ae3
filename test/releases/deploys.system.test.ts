// A sample of the generated programs. deploys/main.ts compares all of them with the last release.
import * as today from 'rserpool';
import { test, vi } from 'vitest';
import { programs } from './deploys/programs.ts';
import { runProgram } from './deploys/run-program.ts';

// In these, no result depends on a race with a timeout.
const sample = [
  'job-with-progress/resend/close-on-drain/short',
  'collector/default/close-on-drain/stuck',
  'collector/failover-listener/close-on-drain/stuck',
  'collector-with-login/resend/close-on-drain/stuck-in-first',
  'saves-then-stores/resend/close-on-drain/stuck',
  'accepts-then-acknowledges/resend/close-on-drain/short',
  'acknowledges-then-saves/resend/close-on-drain/short',
  'replies/default/crash/short',
  'stores-then-saves/resend/save-on-drain/stuck',
  'stores-then-saves/disconnect-listener/close-on-drain/stuck-in-last',
];

vi.setConfig({ maxConcurrency: 12 }); // they mostly wait

test.concurrent.for(sample)('%s has each effect once', async (name, { expect }) => {
  const program = programs.find((each) => each.name === name);
  if (program === undefined) throw new Error(`There is no program ${name}.`);
  expect(await runProgram(program, { client: today, server: today, transport: 'tcp' })).toEqual([]);
});
