import { builtRelease, releases } from '@rserpool/testkit/releases';
import { afterAll, expect, test } from 'vitest';
import { compileExamples, examplesOf, isTimed, runsInGate } from './examples.ts';
import { cleanUp, runNode } from './project.ts';

afterAll(cleanUp);

test.each(releases)('the examples of %s run', async (name) => {
  const folder = await compileExamples(name);
  for (const example of examplesOf(await builtRelease(name)).filter(
    (each) => !runsInGate(name, each) && !isTimed(name, each),
  ))
    expect(await runNode(folder, example), example).not.toBe('');
});
