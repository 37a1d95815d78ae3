import { lacks } from '@rserpool/testkit/needs';
import { afterAll, describe, expect, test, vi } from 'vitest';
import { expectRecordedResults } from './changes/expect-results.ts';
import { programs, recordedBuilds, recordOf, whyNoNamespaces } from './changes/programs.ts';
import { verifyReleasedOutput } from './changes/verified-records.ts';
import { cleanUp } from './project.ts';

afterAll(cleanUp);
vi.setConfig({ maxConcurrency: 3 }); // each program has its own namespaces, and most of them wait

const isSkipped = lacks(whyNoNamespaces());

for (const program of programs)
  describe.skipIf(isSkipped)(
    `${program.release}/${program.name}`,
    { concurrent: true, timeout: 900_000 },
    () => {
      if (program.isSlow) test('keeps its results', () => expectRecordedResults(program));

      test('prints on the releases what is recorded', async () => {
        for (const [label, build] of recordedBuilds(program))
          if (build.release)
            await verifyReleasedOutput(program, build, (lines) =>
              expect(lines, label).toEqual(recordOf(program)[label]),
            );
      });
    },
  );
