import { builtRelease, releases } from '@rserpool/testkit/releases';
import { afterAll, expect, test } from 'vitest';
import { compileExamples, examplesOf, isTimed } from './examples.ts';
import { cleanUp, runNode } from './project.ts';

afterAll(cleanUp);

for (const release of releases.slice(releases.indexOf('a936db05'))) {
  const timed = examplesOf(await builtRelease(release)).filter((example) => isTimed(release, example));

  test.each(timed)(`the example %s of ${release} runs`, { timeout: 300_000 }, async (example) => {
    expect(await runNode(await compileExamples(release), example)).not.toBe('');
  });
}
