// To record a program: npx tsx test/releases/changes/record.ts NAME
// To check it:         npx vitest run --mode system test/releases/changes.system -t NAME (--mode slow for NAME.slow.mjs)
import { join } from 'node:path';
import { lacks } from '@rserpool/testkit/needs';
import { builtRelease } from '@rserpool/testkit/releases';
import { afterAll, describe, expect, test, vi } from 'vitest';
import { runsInGate, testResults } from './changes/expect-results.ts';
import { lastRelease, programs, programsIn, whyNoNamespaces } from './changes/programs.ts';
import type { Program } from './changes/programs.ts';
import { cleanUp } from './project.ts';

afterAll(cleanUp);
vi.setConfig({ maxConcurrency: 3, testTimeout: 480_000 }); // a test has up to four runs, each with its own limit

const released = programsIn(join((await builtRelease(lastRelease)).root, 'test/releases/changes'));

test('no program of the last release is gone, or has become a slow one', () => {
  const pathOf = ({ release, file }: Program): string => `${release}/${file}`;
  expect(released).not.toEqual([]);
  expect(programs.map(pathOf)).toEqual(expect.arrayContaining(released.map(pathOf)));
});

describe.skipIf(lacks(whyNoNamespaces()))('keeps its results', async () => {
  for (const program of programs) if (await runsInGate(program)) testResults(program);
});
