import { existsSync, readdirSync, readFileSync } from 'node:fs';
import { basename, join } from 'node:path';
import { isDeepStrictEqual } from 'node:util';
import { builtRelease } from '@rserpool/testkit/releases';
import { verifyCachedOutput } from '../cached-output.ts';
import { lastRelease, outputOf, secondProgramOf } from './programs.ts';
import type { Build, Program } from './programs.ts';

/** Calls `verify` with what a program prints on a release. It runs again only when the program, its record or Node changes. */
export function verifyReleasedOutput(
  program: Program,
  build: Build,
  verify: (lines: unknown) => void,
): Promise<void> {
  return verifyCachedOutput([build, textsOf(program)], () => outputOf(program, build), verify);
}

/** Whether the last release has the same programs, record and shared modules. Its own checks have then shown that it prints this record. */
export async function isAsReleased(program: Program): Promise<boolean> {
  const folder = join((await builtRelease(lastRelease)).root, 'test/releases/changes', program.release);
  return (
    existsSync(join(folder, program.file)) && isDeepStrictEqual(textsOf(program), textsOf(program, folder))
  );
}

/** The texts of a program, its record, its second program and the shared modules. */
export function textsOf(program: Program, folder = program.folder): string[] {
  // The modules that programs share are in subfolders.
  const sharedFiles = readdirSync(folder, { recursive: true, withFileTypes: true })
    .filter((entry) => entry.isFile() && entry.parentPath !== folder)
    .map((entry) => join(entry.parentPath, entry.name))
    .sort();
  const ownFiles = [program.file, basename(program.recordPath), secondProgramOf(program).file]
    .map((file) => join(folder, file))
    .filter((path) => existsSync(path));
  return [...ownFiles, ...sharedFiles].map((path) => readFileSync(path, 'utf8'));
}
