import { lacks } from '@rserpool/testkit/needs';
import { afterAll, describe, expect, test, vi } from 'vitest';
import { runsInGate, testResults } from './changes/expect-results.ts';
import { programs, recordedBuilds, recordOf, whyNoNamespaces } from './changes/programs.ts';
import { isAsReleased, verifyReleasedOutput } from './changes/verified-records.ts';
import { cleanUp } from './project.ts';

afterAll(cleanUp);
vi.setConfig({ maxConcurrency: 3 }); // each program has its own namespaces, and most of them wait

const isSkipped = lacks(whyNoNamespaces());
/** A record that the last release has too was verified for that release. The nightly search verifies it again. */
const verifiesAllRecords = process.env['VERIFY_RECORDS'] === 'all';

describe.skipIf(isSkipped)('keeps its results', async () => {
  for (const program of programs) if (!(await runsInGate(program))) testResults(program);
});

for (const program of programs)
  if (verifiesAllRecords || !(await isAsReleased(program)))
    test
      .skipIf(isSkipped)
      .concurrent(`the releases print the record of ${program.release}/${program.name}`, async () => {
        for (const [label, build] of recordedBuilds(program))
          if (build.release)
            await verifyReleasedOutput(program, build, (lines) =>
              expect(lines, label).toEqual(recordOf(program)[label]),
            );
      });
