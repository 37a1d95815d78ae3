// Writes the missing records: what a release's clients have stored, and what they see when they come back to that release.
import { existsSync, writeFileSync } from 'node:fs';
import { join } from 'node:path';
import { builtRelease } from '@rserpool/testkit/releases';
import { cleanUp, temporaryFolder } from '../project.ts';
import { records, runProgram } from './records.ts';

for (const { release, program, path } of records) {
  if (existsSync(path)) continue;
  const built = await builtRelease(release);
  const stored = await runProgram(built, program);
  const draft = join(temporaryFolder(), 'draft.json');
  writeFileSync(draft, JSON.stringify({ stored }));
  const seen = await runProgram(built, program, draft);
  writeFileSync(path, `${JSON.stringify({ stored, seen }, undefined, 2)}\n`);
}
await cleanUp();
