import { constants, statSync } from 'node:fs';
import { copyFile, link, mkdir } from 'node:fs/promises';
import { dirname, join } from 'node:path';
import type { InputFile } from '../conversation.ts';
import { restoreAttributes } from '../file-tree.ts';
import { removeFile, withSpace } from './disk-space.ts';

/** Input files that an element keeps for further jobs. With more, those go first that were not used for the longest time. */
const maxStoredBytes = 8_589_934_592;
/** The copy of a smaller file is not worth a look at the free space. */
const largeInputBytes = 4 * 2 ** 20;

interface StoredFile {
  /** Its size can be unknown until it has arrived. */
  readonly file: InputFile;
  /** False if its user was lost before it had sent the whole file. */
  readonly hasArrived: Promise<boolean>;
  /** Its mode, size and time before any job had it. */
  stamp?: string;
}

/** Gets files from the user, and writes them to {@link FileStore.pathOf}. */
type Receive = (missing: readonly InputFile[]) => Promise<void>;

/** No mode keeps root from writing, so its jobs get copies. */
const isLinked = (file: InputFile): boolean => file.isShared === true && process.geteuid?.() !== 0;

/** Links have one mode and time, and no copy is made of a file that jobs can reach. */
const nameOf = (file: InputFile): string =>
  isLinked(file) ? `${file.sha256}-${file.mode}-${file.modifiedAtMs ?? 0}` : file.sha256;

/** Contents of files by their SHA-256. Users send each content once, however many jobs need it. */
export class FileStore {
  readonly #folder: string;
  readonly #isNeeded: (sha256: string) => boolean;
  readonly #maxBytes: number;
  /** Least recently used first. */
  readonly #files = new Map<string, StoredFile>();
  /** For each job that is getting its files, their hashes. None of these is removed. */
  readonly #inUse = new Set<ReadonlySet<string>>();

  /** @param isNeeded such a file stays, also beyond `maxBytes` */
  constructor(
    folder: string,
    isNeeded: (sha256: string) => boolean = () => false,
    maxBytes = maxStoredBytes,
  ) {
    this.#folder = folder;
    this.#isNeeded = isNeeded;
    this.#maxBytes = maxBytes;
  }

  pathOf(file: InputFile): string {
    return join(this.#folder, nameOf(file));
  }

  /** Copies files into a folder. Those that are shared become hard links. */
  async place(files: readonly InputFile[], folder: string, receive: Receive): Promise<void> {
    const hashes = new Set(files.map(({ sha256 }) => sha256));
    this.#inUse.add(hashes);
    try {
      await this.#fetch(files, receive);
      // All copies must be over before anybody removes the folder.
      const steps = await Promise.allSettled(files.map((file) => this.#put(file, join(folder, file.path))));
      for (const step of steps) if (step.status === 'rejected') throw step.reason;
    } finally {
      this.#inUse.delete(hashes);
      if (files.length > 0) this.trim();
    }
  }

  /** Removes what is beyond the limit. */
  trim(): void {
    this.#makeRoom(this.#maxBytes, this.#isNeeded);
  }

  /** Frees the disk of all that no job is using. */
  clear(keepsNeeded: boolean): void {
    this.#makeRoom(-1, (sha256) => keepsNeeded && this.#isNeeded(sha256));
  }

  async #fetch(files: readonly InputFile[], receive: Receive): Promise<void> {
    for (let left = files; left.length > 0;) {
      const missing = new Map(
        left.filter((file) => !this.#files.has(nameOf(file))).map((file) => [nameOf(file), file]),
      );
      if (missing.size > 0) await this.#receive([...missing.values()], receive);
      // Others may be sending the rest. If one of them is lost, this user has to send its files.
      const arrived = await Promise.all(left.map((file) => this.#has(file)));
      left = left.filter((_, index) => arrived[index] !== true);
    }
  }

  /** Systems remove old files from the temporary folder, and a job may have made a shared file writable. */
  async #has(file: InputFile): Promise<boolean> {
    const name = nameOf(file);
    const stored = this.#files.get(name);
    if (stored === undefined || !(await stored.hasArrived) || this.#files.get(name) !== stored) return false;
    const found = statSync(this.pathOf(file), { throwIfNoEntry: false });
    const stamp = found && `${found.mode} ${found.size} ${found.mtimeMs}`;
    const isWhole = stamp !== undefined && stamp === (stored.stamp ??= stamp);
    this.#files.delete(name);
    if (isWhole)
      this.#files.set(name, stored); // now the most recently used
    else this.#remove(file);
    return isWhole;
  }

  async #receive(missing: readonly InputFile[], receive: Receive): Promise<void> {
    const sizeBytes = missing.reduce((sum, file) => sum + file.sizeBytes, 0);
    const receiving = this.#withSpace(sizeBytes, async () => {
      await receive(missing);
      for (const file of missing.filter(isLinked)) restoreAttributes(this.pathOf(file), file);
    });
    const hasArrived = receiving.then(
      () => true,
      () => false,
    );
    for (const file of missing) this.#files.set(nameOf(file), { file, hasArrived });
    try {
      await receiving;
    } catch (thrown) {
      for (const file of missing) this.#remove(file);
      throw thrown;
    }
  }

  async #put(file: InputFile, path: string): Promise<void> {
    const source = this.pathOf(file);
    await mkdir(dirname(path), { recursive: true });
    if (isLinked(file) && (await succeeds(link(source, path)))) return;
    const copy = (): Promise<void> => copyFile(source, path, constants.COPYFILE_FICLONE);
    if (file.sizeBytes < largeInputBytes) await copy();
    // Where the file system shares content until somebody writes, a copy needs no space.
    else if (!(await succeeds(copyFile(source, path, constants.COPYFILE_FICLONE_FORCE))))
      await this.#withSpace(file.sizeBytes, copy);
    restoreAttributes(path, file);
  }

  #withSpace(sizeBytes: number, write: () => Promise<void>): Promise<void> {
    return withSpace(this.#folder, sizeBytes, () => this.clear(true), write);
  }

  #makeRoom(keptBytes: number, isKept: (sha256: string) => boolean): void {
    let storedBytes = 0;
    for (const { file } of this.#files.values()) storedBytes += file.sizeBytes;
    for (const { file } of this.#files.values()) {
      if (storedBytes <= keptBytes) return;
      if (isKept(file.sha256) || [...this.#inUse].some((hashes) => hashes.has(file.sha256))) continue;
      storedBytes -= file.sizeBytes;
      this.#remove(file);
    }
  }

  #remove(file: InputFile): void {
    this.#files.delete(nameOf(file));
    removeFile(this.pathOf(file));
  }
}

const succeeds = (work: Promise<void>): Promise<boolean> =>
  work.then(
    () => true,
    () => false,
  );
