import { existsSync, readFileSync } from 'node:fs';
import { join } from 'node:path';
import { releases } from '@rserpool/testkit/releases';
import { versions } from '../versions.ts';
import { finalCorrections } from './final-corrections.ts';
import { lastRelease, needsSecondProgram, secondProgramOf } from './programs.ts';
import type { Program } from './programs.ts';

/** What is wrong with a program's claim to correct a release, as far as its files show without running them. */
export function correctionProblems(program: Program): string[] {
  const id = `${program.release}/${program.name}`;
  const source = readFileSync(join(program.folder, program.file), 'utf8');

  const correctsAnotherRelease = releases
    .filter((release) => release !== program.release && needsSecondProgram({ release }))
    .some((release) => source.includes(`// Corrects ${versions[release].version}`));
  const isUnlisted =
    !needsSecondProgram(program) && source.includes('// Corrects') && !finalCorrections.includes(id);
  if (correctsAnotherRelease || isUnlisted)
    return [`${id} cannot claim a new correction. Write a new program in ${lastRelease}/.`];
  if (!needsSecondProgram(program)) return [];

  const { folder, file } = secondProgramOf(program);
  if (!existsSync(join(folder, file)))
    return [`${id} lacks its second program, ${file}. Write the nearest right use of the same feature.`];
  if (readFileSync(join(folder, file), 'utf8').includes('// Corrects'))
    return [
      `${file} cannot claim a correction. If its output changes, make the change an option or a new name.`,
    ];
  return [];
}
