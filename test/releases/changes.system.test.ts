// To record a program: npx tsx test/releases/changes/record.ts NAME
// To check it:         npx vitest run --mode system test/releases/changes -t NAME (--mode slow for NAME.slow.mjs)
import { lacks } from '@rserpool/testkit/needs';
import { afterAll, describe, test, vi } from 'vitest';
import { expectRecordedResults } from './changes/expect-results.ts';
import { programs, whyNoNamespaces } from './changes/programs.ts';
import { cleanUp } from './project.ts';

afterAll(cleanUp);
vi.setConfig({ maxConcurrency: 3 });

describe.skipIf(lacks(whyNoNamespaces()))('keeps its results', () => {
  for (const program of programs.filter(({ isSlow }) => !isSlow))
    test.concurrent(`${program.release}/${program.name}`, () => expectRecordedResults(program));
});
