import { readdirSync, readFileSync } from 'node:fs';
import { dirname, join } from 'node:path';
import { verifyCachedOutput } from '../cached-output.ts';
import { outputOf } from './programs.ts';
import type { Build, Program } from './programs.ts';

/** Calls `verify` with what a program prints on a release. It runs again only when the program, its record or Node changes. */
export function verifyReleasedOutput(
  program: Program,
  build: Build,
  verify: (lines: unknown) => void,
): Promise<void> {
  return verifyCachedOutput([build, textsOf(program)], () => outputOf(program, build), verify);
}

function textsOf({ file, recordPath }: Program): string[] {
  const folder = dirname(recordPath);
  // The modules that programs share are in subfolders.
  const sharedFiles = readdirSync(folder, { recursive: true, withFileTypes: true })
    .filter((entry) => entry.isFile() && entry.parentPath !== folder)
    .map((entry) => join(entry.parentPath, entry.name))
    .sort();
  return [join(folder, file), recordPath, ...sharedFiles].map((path) => readFileSync(path, 'utf8'));
}
