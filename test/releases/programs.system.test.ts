import { readdirSync } from 'node:fs';
import { join } from 'node:path';
import { builtRelease, recentReleases } from '@rserpool/testkit/releases';
import { afterAll, expect, test } from 'vitest';
import { compileExamples, examplesOf, runsInGate } from './examples.ts';
import { testProgramsOf } from './programs.ts';
import { cleanUp, runNode } from './project.ts';

afterAll(cleanUp);

for (const name of recentReleases) {
  await testProgramsOf(name);

  test(`the examples of ${name} compile, and the quick ones run`, async () => {
    const folder = await compileExamples(name);
    expect(readdirSync(join(folder, '01-first-pool'))).toContain('main.js');
    for (const example of examplesOf(await builtRelease(name)).filter((each) => runsInGate(name, each)))
      expect(await runNode(folder, example), example).not.toBe('');
  }, 300_000);
}
