import { builtRelease } from '@rserpool/testkit/releases';
import { afterAll, expect, test } from 'vitest';
import { lastRelease } from './changes/programs.ts';
import { compileExamples, examplesOf, isTimed } from './examples.ts';
import { cleanUp, runNode } from './project.ts';

afterAll(cleanUp);

const timed = examplesOf(await builtRelease(lastRelease)).filter((example) => isTimed(lastRelease, example));

test.each(timed)("the last release's example %s runs", { timeout: 300_000 }, async (example) => {
  expect(await runNode(await compileExamples(lastRelease), example)).not.toBe('');
});
