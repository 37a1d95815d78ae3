// A release never changes, so a record that matched it once needs no second run until the program, the record or Node changes.
import { createHash } from 'node:crypto';
import { existsSync, mkdirSync, readdirSync, readFileSync, writeFileSync } from 'node:fs';
import { dirname, join } from 'node:path';
import { cacheFolder } from '@rserpool/testkit/releases';
import { outputOf } from './programs.ts';
import type { Build, Program } from './programs.ts';

const cache = join(cacheFolder, 'release-outputs');

/** Calls `verify` with what a program prints on a release. The output is cached unless `verify` throws. */
export async function verifyReleasedOutput(
  program: Program,
  build: Build,
  verify: (lines: unknown) => void,
): Promise<void> {
  const path = join(cache, `${inputsHash(program, build)}.json`);
  if (existsSync(path)) {
    verify(JSON.parse(readFileSync(path, 'utf8')));
    return;
  }
  const lines = await outputOf(program, build);
  verify(lines);
  mkdirSync(cache, { recursive: true });
  writeFileSync(path, JSON.stringify(lines));
}

function inputsHash({ file, recordPath }: Program, build: Build): string {
  const folder = dirname(recordPath);
  // The modules that programs share are in subfolders.
  const sharedFiles = readdirSync(folder, { recursive: true, withFileTypes: true })
    .filter((entry) => entry.isFile() && entry.parentPath !== folder)
    .map((entry) => join(entry.parentPath, entry.name))
    .sort();
  const texts = [join(folder, file), recordPath, ...sharedFiles].map((path) => readFileSync(path, 'utf8'));
  return createHash('sha256')
    .update(JSON.stringify([process.version, build, texts]))
    .digest('hex');
}
