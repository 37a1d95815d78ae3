// To record a program: npx tsx test/releases/changes/record.ts NAME
// To check it:         npx vitest run --mode system test/releases/changes.system -t NAME (--mode slow for NAME.slow.mjs)
import { join } from 'node:path';
import { lacks } from '@rserpool/testkit/needs';
import { builtRelease } from '@rserpool/testkit/releases';
import { afterAll, describe, expect, test, vi } from 'vitest';
import { expectRecordedResults, expectRightUseUnchanged } from './changes/expect-results.ts';
import {
  lastRelease,
  needsSecondProgram,
  programs,
  programsIn,
  whyNoNamespaces,
} from './changes/programs.ts';
import type { Program } from './changes/programs.ts';
import { cleanUp } from './project.ts';

afterAll(cleanUp);
vi.setConfig({ maxConcurrency: 3, testTimeout: 480_000 }); // a test has up to four runs, each with its own limit

const released = programsIn(join((await builtRelease(lastRelease)).root, 'test/releases/changes'));

test('no program of the last release is gone, or has left the gate', () => {
  const pathOf = ({ release, file }: Program): string => `${release}/${file}`;
  expect(released).not.toEqual([]);
  expect(programs.map(pathOf)).toEqual(expect.arrayContaining(released.map(pathOf)));
});

describe.skipIf(lacks(whyNoNamespaces()))('keeps its results', () => {
  for (const program of programs.filter(({ isSlow }) => !isSlow))
    test.concurrent(`${program.release}/${program.name}`, () => expectRecordedResults(program));

  for (const program of programs.filter(needsSecondProgram))
    test.concurrent(`the second program of ${program.release}/${program.name}`, () =>
      expectRightUseUnchanged(program),
    );
});
