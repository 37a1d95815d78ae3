// Many programs do not notice that they could not write. So what a process leaves counts only if its disk had room all the time.
import { lstatSync, rmdirSync, rmSync, statfsSync } from 'node:fs';
import { rm } from 'node:fs/promises';
import { runProcess, runProcessSync } from '@rserpool/runtime/child-process';

/** A disk with less counts as full. */
const leastFreeBytes = 65_536;
/** Other programs free space too, and do not say so. */
const lookIntervalMs = 100;

/** The work that is running, by the folder whose disk it needs. A look that finds the disk full marks all of it. */
const watched = new Map<string, Set<{ wasFull: boolean }>>();
let looking: NodeJS.Timeout | undefined;

/** What is being written. */
const writes = new Set<{
  readonly folder: string;
  readonly sizeBytes: number;
  readonly over: Promise<void>;
}>();

/** The disk is full, or would be. */
export class NoSpace extends Error {
  /** Nothing was written, so that the other work on the disk is unharmed. */
  readonly isForeseen: boolean;

  constructor(folder: string, isForeseen = false) {
    super(`no space left on the disk of ${folder}`);
    this.isForeseen = isForeseen;
  }
}

export function isFull(folder: string, moreBytes = 0): boolean {
  const { blocks, bavail, bsize, files, ffree } = statfsSync(folder);
  // Some file systems count neither blocks nor inodes.
  return (blocks > 0 && bavail * bsize < leastFreeBytes + moreBytes) || (files > 0 && ffree === 0);
}

function look(): void {
  for (const [folder, works] of watched)
    try {
      if (isFull(folder)) for (const work of works) work.wasFull = true;
    } catch {
      // The folder is gone, which the check at the end of the work reports.
    }
}

/** @throws if the disk is full */
export function checkRoom(folder: string): void {
  if (isFull(folder)) throw new NoSpace(folder);
}

/**
 * Writes, unless that would fill the disk under other work. Without any, it tries: the file system may compress.
 * @param free removes what is only cached
 * @throws NoSpace
 */
export async function withSpace<T>(
  folder: string,
  sizeBytes: number,
  free: () => void,
  write: () => Promise<T>,
): Promise<T> {
  for (let hasOthers = watched.has(folder); ; hasOthers = true) {
    const others = [...writes].filter((other) => other.folder === folder);
    const neededBytes = others.reduce((sum, other) => sum + other.sizeBytes, sizeBytes);
    if (!isFull(folder, neededBytes)) break;
    // What they have written so far counts twice, so only their end tells.
    if (others.length > 0) await Promise.race(others.map(({ over }) => over));
    else {
      free();
      if (hasOthers && isFull(folder, sizeBytes)) throw new NoSpace(folder, true);
      break;
    }
  }
  const writing = write();
  const end = (): void => void writes.delete(own);
  const own = { folder, sizeBytes, over: writing.then(end, end) };
  writes.add(own);
  return writing;
}

/** @throws if the disk is full before the work, after it, or was seen full meanwhile */
export async function withRoom<T>(folder: string, run: () => Promise<T>): Promise<T> {
  checkRoom(folder);
  const work = { wasFull: false };
  const works = watched.get(folder) ?? new Set();
  watched.set(folder, works.add(work));
  looking ??= setInterval(look, lookIntervalMs).unref();
  try {
    const result = await run();
    if (work.wasFull || isFull(folder)) throw new NoSpace(folder);
    return result;
  } finally {
    works.delete(work);
    if (works.size === 0) watched.delete(folder);
    if (watched.size === 0) {
      clearInterval(looking);
      looking = undefined;
    }
  }
}

/** Looks first, because the space that it frees would hide a full disk from other jobs. */
export function removeFile(path: string): void {
  look();
  rmSync(path, { force: true });
}

/** Removes what can be removed, also folders that a job has made read-only. Looks first, as {@link removeFile} does. */
export async function removeFolder(folder: string): Promise<void> {
  look();
  const remove = (): Promise<void> => rm(folder, { recursive: true, force: true, maxRetries: 5 });
  try {
    rmdirSync(folder); // most are empty
  } catch {
    await remove().catch(async () => {
      await runProcess('chmod', ['-R', 'u+rwX', folder]).catch(() => undefined); // some files may not be ours
      await remove().catch(() => undefined); // it is no reason to throw a result away
    });
  }
}

/** {@link removeFolder} for a process that is exiting. */
export function removeFolderSync(folder: string): void {
  const remove = (): void => rmSync(folder, { recursive: true, force: true, maxRetries: 5 });
  try {
    remove();
  } catch {
    try {
      if (lstatSync(folder).isDirectory()) runProcessSync('chmod', ['-R', 'u+rwX', folder]);
      remove();
    } catch {
      // The keeper tries again.
    }
  }
}
