import { createHash } from 'node:crypto';
import { realpathSync } from 'node:fs';
import { join } from 'node:path';
import type { InputFile } from '../conversation.ts';
import { hashFile } from '../file-transfer.ts';
import { listTree } from '../file-tree.ts';
import type { FileTree } from '../file-tree.ts';
import { gitFilter, isRepository } from './git-filter.ts';
import { isSentFile } from './sent-file.ts';

/** What the folder of each job has from the beginning. */
export interface Environment {
  readonly directory: string;
  readonly setup: string;
  readonly list: readonly InputFile[];
  /** By the SHA-256 of their contents. */
  readonly files: ReadonlyMap<string, InputFile>;
  /** The list of files and the set-up, for elements. */
  readonly text: Uint8Array;
  /** Describes `text`. */
  readonly description: InputFile;
}

/**
 * Reads a folder as it is now. What git ignores there stays here: it was made for this machine.
 * @param directory undefined for an empty one
 * @param setup runs once on each machine, in a copy of the folder. Jobs get what it leaves there.
 */
export async function readEnvironment(directory: string | undefined, setup: string): Promise<Environment> {
  const files: InputFile[] = [];
  const tree = directory === undefined ? undefined : await listEnvironment(directory);
  // Without times, or each `touch` would repeat the set-up.
  for (const { path, sizeBytes, mode } of tree?.files ?? [])
    files.push({ path, sizeBytes, mode, sha256: await hashFile(join(directory ?? '', path), sizeBytes) });
  const text = Buffer.from(JSON.stringify({ files, layout: tree?.layout, setup }));
  const sha256 = createHash('sha256').update(text).digest('hex');
  return {
    directory: directory ?? '',
    setup,
    list: files,
    files: new Map(files.map((file) => [file.sha256, file])),
    text,
    description: { path: '.rserpool-environment', sizeBytes: text.length, mode: 0o600, sha256 },
  };
}

function listEnvironment(directory: string): Promise<FileTree> {
  const isTracked = gitFilter();
  // What lies beside a job log changes with each run, and no .gitignore of its user knows it.
  const isWanted = (path: string): boolean => !isSentFile(path) && isTracked(path);
  if (isRepository(directory) || isWanted(realpathSync.native(directory)))
    return listTree(directory, ['.'], { isWanted });
  throw new Error(`${directory} has nothing that git does not ignore; --basefile sends a folder as it is`);
}
