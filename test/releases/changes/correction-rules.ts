import { existsSync, readFileSync } from 'node:fs';
import { join } from 'node:path';
import { versions } from '../versions.ts';
import { finalCorrections } from './final-corrections.ts';
import { lastRelease, needsSecondProgram, secondProgramOf } from './programs.ts';
import type { Program } from './programs.ts';

/** What is wrong with a program's claim to correct a release, as far as its files show without running them. */
export function correctionProblems(program: Program): string[] {
  const id = `${program.release}/${program.name}`;
  const source = readFileSync(join(program.folder, program.file), 'utf8');

  if (!needsSecondProgram(program)) {
    const correctsLastRelease = source.includes(`// Corrects ${versions[lastRelease].version}`);
    const isNewClaim =
      correctsLastRelease || (source.includes('// Corrects') && !finalCorrections.includes(id));
    return isNewClaim ? [`${id} cannot claim a new correction. Write a new program in ${lastRelease}/.`] : [];
  }

  const { folder, file } = secondProgramOf(program);
  if (!existsSync(join(folder, file)))
    return [`${id} lacks its second program, ${file}. Write the nearest right use of the same feature.`];
  if (readFileSync(join(folder, file), 'utf8').includes('// Corrects'))
    return [
      `${file} cannot claim a correction. If its output changes, make the change an option or a new name.`,
    ];
  return [];
}
