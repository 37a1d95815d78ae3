import { accessSync, constants, existsSync, readdirSync, realpathSync } from 'node:fs';
import { lstat, readdir } from 'node:fs/promises';
import { join, relative } from 'node:path';
import type { JobEnd } from '../conversation.ts';
import { messageOf } from '../errors.ts';
import { isIn } from '../file-transfer.ts';
import { listTree } from '../file-tree.ts';

/** Enough to show what kind of files a user is losing. */
const maxUnasked = 5;

export type Results = Pick<JobEnd, 'files' | 'layout' | 'missing' | 'problem' | 'unasked'>;
export const noResults: Results = { files: [], missing: [] };

/** For each file, a text that changes when somebody writes to it. */
type Stamps = ReadonlyMap<string, string>;

/** @param returns are left out */
export async function stampFiles(folder: string, returns: readonly string[]): Promise<Stamps> {
  const stamps = new Map<string, string>();
  const visit = async (path: string): Promise<void> => {
    if (returns.some((name) => isIn(path, name))) return;
    try {
      const found = await lstat(join(folder, path));
      if (found.isFile()) stamps.set(path, `${found.ino} ${found.size} ${found.mtimeMs}`);
      else if (found.isDirectory())
        await Promise.all((await readdir(join(folder, path))).map((name) => visit(`${path}/${name}`)));
    } catch {
      stamps.set(path, 'unreadable');
    }
  };
  if (existsSync(folder)) await Promise.all(readdirSync(folder).map(visit)); // a job may remove its own folder
  return stamps;
}

/**
 * The files that a job should have left: all, or none if one is missing or not whole.
 * @param unfinished files whose writers were stopped
 */
export async function findResults(
  folder: string,
  returns: readonly string[],
  before: Stamps,
  unfinished: readonly string[],
  tell: (text: string) => void,
): Promise<Results> {
  const after = await stampFiles(folder, returns);
  const unasked = [...after.keys()]
    .filter((path) => after.get(path) !== before.get(path))
    .sort()
    .slice(0, maxUnasked);
  const missing = returns.filter((path) => !existsSync(join(folder, path)));
  if (returns.length === 0 || missing.length > 0) return { files: [], missing, unasked };
  try {
    const cut = unfinished
      .map((path) => relative(realpathSync(folder), path))
      .find((path) => returns.some((name) => isIn(path, name)));
    if (cut !== undefined) throw new Error(`a process in the background was still writing ${cut}`);
    const { files, layout, skipped } = await listTree(folder, returns);
    for (const { path } of files) accessSync(join(folder, path), constants.R_OK);
    if (skipped.length > 0)
      tell(`cannot return what is neither file nor folder: ${skipped.slice(0, maxUnasked).join(', ')}`);
    return { files, layout, missing, unasked };
  } catch (thrown) {
    return { files: [], missing: [...returns], problem: messageOf(thrown) };
  }
}
