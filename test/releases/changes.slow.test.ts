import { lacks } from '@rserpool/testkit/needs';
import { afterEach, describe, expect, test } from 'vitest';
import { expectRecordedResults } from './changes/expect-results.ts';
import { outputOf, programs, recordedBuilds, recordOf, whyNoNamespaces } from './changes/programs.ts';
import { cleanUp } from './project.ts';

afterEach(cleanUp);

const isSkipped = lacks(whyNoNamespaces());

for (const program of programs)
  describe.skipIf(isSkipped)(`${program.release}/${program.name}`, { timeout: 900_000 }, () => {
    if (program.isSlow) test('keeps its results', () => expectRecordedResults(program));

    test('prints on the releases what is recorded', async () => {
      for (const [label, build] of recordedBuilds(program))
        if (build.release) expect(await outputOf(program, build), label).toEqual(recordOf(program)[label]);
    });
  });
