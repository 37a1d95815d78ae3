import { hash } from 'node:crypto';
import { statSync } from 'node:fs';
import { join } from 'node:path';
import { hashFile, plainPath } from '../file-transfer.ts';
import { isInAny } from '../file-tree.ts';
import type { Job } from '../engine/job-queue.ts';
import { TextTable } from './text-table.ts';

/** Keeps the result of one job from replacing that of another. */
export class ResultNames {
  /** For each path, a hash of the command of its job. */
  readonly #owners = new TextTable();
  /** Files and folders that jobs of earlier runs have returned. */
  readonly #earlier = new TextTable();

  /** @returns false if a job with another command has this path */
  claim(path: string, { command }: Job): boolean {
    const own = Number.parseInt(hash('sha256', command).slice(0, 7), 16);
    const owner = this.#owners.get(keyOf(path));
    if (owner === undefined) this.#owners.set(keyOf(path), own);
    return (owner ?? own) === own;
  }

  /** An earlier run has done the job. */
  keep({ returns }: Job): void {
    for (const path of returns) this.#earlier.set(keyOf(path), 0);
  }

  /**
   * Claims the files of a job. Jobs may return the same folder, and the same file with the same content.
   * @returns a file that would destroy another result
   */
  async collision(
    directory: string,
    files: readonly Readonly<Record<'path' | 'receivedAt', string>>[],
  ): Promise<string | undefined> {
    for (const { path, receivedAt } of files) {
      const isTaken =
        this.#owners.has(keyOf(path)) || isInAny(keyOf(path), this.#earlier) || this.#earlier.has('.');
      if (isTaken && (await differs(join(directory, path), receivedAt))) return path;
    }
    for (const { path } of files) this.#owners.set(keyOf(path), 0);
    return undefined;
  }
}

/** The usual file systems of Windows and macOS ignore case. */
const keyOf = (path: string): string =>
  process.platform === 'linux' ? plainPath(path) : plainPath(path).normalize().toLowerCase();

async function differs(old: string, path: string): Promise<boolean> {
  const [found, { size }] = [statSync(old, { throwIfNoEntry: false }), statSync(path)];
  if (found === undefined) return false;
  return found.size !== size || (await hashFile(old, size)) !== (await hashFile(path, size));
}
