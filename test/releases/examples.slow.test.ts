import { builtRelease, releases } from '@rserpool/testkit/releases';
import { afterAll, expect, test } from 'vitest';
import { compileExamples, examplesOf, slowExample } from './examples.ts';
import { cleanUp, runNode } from './project.ts';

afterAll(cleanUp);

for (const name of releases) {
  if (!examplesOf(await builtRelease(name)).includes(slowExample)) continue;
  test(`${slowExample} of ${name} runs`, async () => {
    expect(await runNode(await compileExamples(name), slowExample)).not.toBe('');
  });
}
