// Records what the named programs print, or else those that have no record.
import { existsSync, writeFileSync } from 'node:fs';
import { cleanUp } from '../project.ts';
import { outputOf, programs, recordedBuilds } from './programs.ts';

const names = process.argv.slice(2);
const unknown = names.filter((name) => !programs.some((program) => program.name === name));
if (unknown.length > 0) throw new Error(`no such program: ${unknown.join(', ')}`);

try {
  for (const program of programs) {
    if (names.length > 0 ? !names.includes(program.name) : existsSync(program.recordPath)) continue;
    const record: Record<string, string[]> = {};
    for (const [label, build] of recordedBuilds(program)) record[label] = await outputOf(program, build);
    writeFileSync(program.recordPath, `${JSON.stringify(record, undefined, 2)}\n`);
    console.log(program.name, record);
  }
} finally {
  await cleanUp();
}
