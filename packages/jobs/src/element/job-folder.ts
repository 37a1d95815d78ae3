import { accessSync, constants, existsSync, readdirSync, realpathSync } from 'node:fs';
import { lstat, readdir } from 'node:fs/promises';
import { join, relative } from 'node:path';
import { messageOf } from '@rserpool/runtime';
import { isBelow } from '../conversation.ts';
import type { JobEnd, JobRequest } from '../conversation.ts';
import { isIn, plainPath } from '../file-transfer.ts';
import { isInAny, listTree } from '../file-tree.ts';
import { returnedPaths } from '../return-patterns.ts';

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

interface ResultOptions extends Pick<JobRequest, 'patterns' | 'returnsFailed' | 'workdir'> {
  readonly hasSucceeded?: boolean;
}

/**
 * The files that a job should have left. If it has failed, or one is missing or not whole, they travel only with `returnsFailed`.
 * @param unfinished files whose writers were stopped
 */
export async function findResults(
  folder: string,
  returns: readonly string[],
  before: Stamps,
  unfinished: readonly string[] | 'unknown',
  tell: (text: string) => void,
  { patterns, workdir, returnsFailed = false, hasSucceeded = true }: ResultOptions = {},
): Promise<Results> {
  if (!hasSucceeded && (!returnsFailed || returns.length === 0)) return noResults;
  const after = workdir ? before : await stampFiles(folder, returns); // a lasting folder discards nothing
  const changed = [...after.keys()].filter((path) => after.get(path) !== before.get(path));
  const found = returns.map(matcherOf(folder, patterns, before, changed));
  const names = new Set(found.flat().map(plainPath));
  const isReturned = (path: string): boolean => isInAny(path, names) || (names.has('.') && isBelow(path));
  const missing = returns.filter((_, index) => found[index]?.length === 0);
  const unasked = changed.filter((path) => !isReturned(path)).sort();
  const report = hasSucceeded ? { missing, unasked: unasked.slice(0, maxUnasked) } : { missing: [] };
  if (names.size === 0 || (missing.length > 0 && !returnsFailed)) return { files: [], ...report };
  try {
    const problem = whyUnfinished(unfinished, folder, isReturned);
    if (problem !== undefined && !returnsFailed) throw new Error(problem);
    const { files, layout, skipped } = await listTree(folder, [...names], { withInodes: !!workdir });
    for (const { path } of files) accessSync(join(folder, path), constants.R_OK);
    if (skipped.length > 0)
      tell(`cannot return what is neither file nor folder: ${skipped.slice(0, maxUnasked).join(', ')}`);
    return { files, layout, problem, ...report };
  } catch (thrown) {
    return { files: [], missing: [...returns], problem: messageOf(thrown) };
  }
}

function whyUnfinished(
  unfinished: readonly string[] | 'unknown',
  folder: string,
  isReturned: (path: string) => boolean,
): string | undefined {
  if (unfinished === 'unknown')
    return 'a process in the background was stopped, and may have been writing a result. Install lsof on the machine, or let the job end its processes';
  const cut = unfinished.map((path) => relative(realpathSync(folder), path)).find(isReturned);
  return cut && `a process in the background was still writing ${cut}`;
}

/** A pattern does not match what the job was given and has left as it was: that is no result. */
function matcherOf(
  folder: string,
  patterns: JobRequest['patterns'],
  before: Stamps,
  changed: readonly string[],
): (name: string) => readonly string[] {
  const given = withFolders(patterns === undefined ? [] : before.keys());
  for (const path of withFolders(changed)) given.delete(path);
  return (name) =>
    returnedPaths(folder, { patterns }, name).filter((path) => path === name || !given.has(path));
}

function withFolders(paths: Iterable<string>): Set<string> {
  const all = new Set<string>();
  for (const path of paths)
    for (let end = path.length; end > 0; end = path.lastIndexOf('/', end - 1)) all.add(path.slice(0, end));
  return all;
}
