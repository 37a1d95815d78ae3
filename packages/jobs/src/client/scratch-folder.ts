import { accessSync, constants, existsSync, mkdtempSync, readdirSync, rmSync } from 'node:fs';
import { copyFile, mkdir, open, rename, rm } from 'node:fs/promises';
import { hostname, tmpdir } from 'node:os';
import { dirname, join } from 'node:path';
import { messageOf } from '@rserpool/runtime';
import type { FileEntry, Layout } from '../conversation.ts';
import { hasCode } from '../errors.ts';
import { isOriginal, restoreAttributes, restoreLayout, withoutLinked } from '../file-tree.ts';
import type { ResultNames } from './result-names.ts';

/** Waiting for the disk with several files at once is faster, but a process can open only so many. */
const filesAtOnce = 50;
const prefix = `.rserpool-run-${hostname()}-`;
const failedFolder = 'rserpool-failed';

/** A file that a job has left, not yet at its place. */
export interface ReceivedFile extends Omit<FileEntry, 'sizeBytes'> {
  readonly receivedAt: string;
}

/** Folders of the runs in this process. */
const inUse = new Set<string>();

/** What a run keeps on the disk until it is whole. It is beside the results, because files can only be renamed on the same disk. */
export class ScratchFolder {
  readonly #directory: string;
  readonly #parent: string;
  #folder: string | undefined;
  #isRemoved = false;
  #count = 0;
  /** One job after the other, so that each sees the files of those before. */
  #placing: Promise<unknown> = Promise.resolve();

  /** Removes what runs have left that were killed. With `workdir`, jobs would see the folder, so it is a temporary one. */
  constructor({ directory, workdir }: { readonly directory: string; readonly workdir?: string | undefined }) {
    this.#directory = directory;
    this.#parent = workdir === undefined && isWritable(directory) ? directory : tmpdir();
    for (const name of readdirSync(this.#parent)) {
      const path = join(this.#parent, name);
      if (!name.startsWith(prefix) || inUse.has(path) || !isWritable(path)) continue;
      const pid = Number(name.slice(prefix.length).replace(/\.\w{6}$/, ''));
      // In a container, the new process may have the number of the old one.
      if (pid === process.pid || (pid > 0 && !isRunning(pid))) rmSync(path, { recursive: true, force: true });
    }
  }

  /** For a new file. */
  newPath(): string {
    if (this.#isRemoved) throw new Error('the run is over');
    this.#folder ??= mkdtempSync(join(this.#parent, `${prefix}${process.pid}.`));
    inUse.add(this.#folder);
    return join(this.#folder, String(++this.#count));
  }

  /**
   * Moves files to their places. Each appears there whole, or not at all, even if the machine crashes.
   * @returns why the job has no result after all
   */
  async accept(
    received: readonly ReceivedFile[],
    given: Layout | undefined,
    names: ResultNames,
  ): Promise<string | undefined> {
    if (received.length === 0 && given === undefined) return undefined;
    const isWindows = process.platform === 'win32'; // links take a privilege there, and folders cannot be synced
    const layout = given && isWindows ? { ...given, links: [] } : given;
    const files = withoutLinked(received, layout).filter((file) => !isOriginal(this.#directory, file));
    const folders = new Set(files.map(({ path }) => dirname(join(this.#directory, path))));
    try {
      for (let first = 0; first < files.length; first += filesAtOnce)
        await Promise.all(
          files.slice(first, first + filesAtOnce).map(({ receivedAt }) => sync(receivedAt, 'r+')),
        );
      const placed = this.#placing.then(async () => {
        const taken = await names.collision(this.#directory, files);
        if (taken !== undefined)
          throw new Error(`another job has returned ${taken} too; put {} or {#} into the name`);
        restoreLayout(this.#directory, layout);
        for (const file of files) await move(file, join(this.#directory, file.path));
      });
      this.#placing = placed.catch(() => undefined);
      await placed;
      if (!isWindows) for (const folder of folders) await sync(folder, 'r');
      return undefined;
    } catch (thrown) {
      return `has a result that cannot be stored (${messageOf(thrown)})`;
    }
  }

  /**
   * Keeps the files of a job that has failed, where no pattern for results finds them: neither `out-*` nor `find -name '*.png'`.
   * @returns says where they are, if there are any
   */
  async keepFailed(seq: number, received: readonly ReceivedFile[]): Promise<string | undefined> {
    const files = received.filter(({ receivedAt }) => existsSync(receivedAt)); // `accept` may have placed some
    const [first] = files;
    if (first === undefined) return undefined;
    const folder = join(failedFolder, String(seq));
    const pathOf = ({ path }: ReceivedFile): string =>
      join(folder, `${path.replace(/^(\.\.\/)+/, '')}.failed`);
    try {
      for (const file of files) await move(file, join(this.#directory, pathOf(file)));
    } catch (thrown) {
      return `has failed, and its files cannot be kept (${messageOf(thrown)})`;
    }
    if (files.length === 1) return `has failed, and its file is kept as ${pathOf(first)}`;
    return `has failed, and its ${files.length} files are kept in ${folder}`;
  }

  /** Removes the files that have got no place. */
  discard(received: readonly ReceivedFile[]): void {
    for (const { receivedAt } of received) rmSync(receivedAt, { force: true });
  }

  remove(): void {
    this.#isRemoved = true;
    if (this.#folder === undefined) return;
    rmSync(this.#folder, { recursive: true, force: true, maxRetries: 3 });
    inUse.delete(this.#folder);
  }
}

/** The place may be on another disk, through a link or a mount. */
export async function move(file: ReceivedFile, place: string): Promise<void> {
  await mkdir(dirname(place), { recursive: true });
  await rename(file.receivedAt, place).catch(async (thrown: unknown) => {
    if (!hasCode(thrown, 'EXDEV')) throw thrown;
    const copy = join(dirname(place), `${prefix}${process.pid}.${Math.random().toFixed(6).slice(2)}`);
    try {
      await copyFile(file.receivedAt, copy);
      await sync(copy, process.platform === 'win32' ? 'r+' : 'r');
      await rename(copy, place);
    } finally {
      await rm(copy, { force: true });
    }
  });
  restoreAttributes(place, file);
}

/** Waits until a file, or the names in a folder, are on the disk. Windows does that only for a handle that may write. */
async function sync(path: string, flags: 'r' | 'r+'): Promise<void> {
  const file = await open(path, flags);
  await file.sync().finally(() => file.close());
}

function isWritable(folder: string): boolean {
  try {
    accessSync(folder, constants.W_OK);
    return true;
  } catch {
    return false;
  }
}

function isRunning(pid: number): boolean {
  try {
    return process.kill(pid, 0);
  } catch (thrown) {
    return hasCode(thrown, 'EPERM');
  }
}
