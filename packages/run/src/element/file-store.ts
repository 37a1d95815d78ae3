import { constants, existsSync } from 'node:fs';
import { copyFile, mkdir } from 'node:fs/promises';
import { dirname, join } from 'node:path';
import type { InputFile } from '../conversation.ts';
import { restoreAttributes } from '../file-tree.ts';
import { removeFile } from './disk-space.ts';

/** Input files that an element keeps for further jobs. With more, those go first that were not used for the longest time. */
const maxStoredBytes = 8_589_934_592;

interface StoredFile {
  /** Its size can be unknown until it has arrived. */
  readonly file: InputFile;
  /** False if its user was lost before it had sent the whole file. */
  readonly hasArrived: Promise<boolean>;
}

/** Contents of files by their SHA-256. Users send each content once, however many jobs need it. */
export class FileStore {
  readonly #folder: string;
  /** Least recently used first. */
  readonly #files = new Map<string, StoredFile>();
  /** While files are being copied to jobs, none is removed. */
  #placing = 0;

  constructor(folder: string) {
    this.#folder = folder;
  }

  pathOf({ sha256 }: InputFile): string {
    return join(this.#folder, sha256);
  }

  /**
   * Copies files into the folder of a job.
   * @param receive gets the missing ones from the user, and writes them to {@link pathOf}
   */
  async place(
    files: readonly InputFile[],
    folder: string,
    receive: (missing: readonly InputFile[]) => Promise<void>,
  ): Promise<void> {
    if (files.length === 0) return;
    this.#placing++;
    try {
      for (let left = files; left.length > 0;) {
        const missing = new Map(
          left.filter(({ sha256 }) => !this.#files.has(sha256)).map((file) => [file.sha256, file]),
        );
        if (missing.size > 0) await this.#receive([...missing.values()], receive);
        // Others may be sending the rest. If one of them is lost, this user has to send its files.
        const arrived = await Promise.all(left.map((file) => this.#has(file)));
        left = left.filter((_, index) => arrived[index] !== true);
      }
      // All copies must be over before anybody removes the folder.
      const copies = await Promise.allSettled(files.map((file) => this.#copy(file, join(folder, file.path))));
      for (const copy of copies) if (copy.status === 'rejected') throw copy.reason;
    } finally {
      if (--this.#placing === 0) this.#makeRoom(maxStoredBytes);
    }
  }

  /** Frees the disk, unless a job is getting its files. */
  clear(): void {
    if (this.#placing === 0) this.#makeRoom(0);
  }

  /** Systems remove old files from the temporary folder. */
  async #has(file: InputFile): Promise<boolean> {
    const stored = this.#files.get(file.sha256);
    if ((await stored?.hasArrived) !== true || this.#files.get(file.sha256) !== stored) return false;
    if (existsSync(this.pathOf(file))) return true;
    this.#files.delete(file.sha256);
    return false;
  }

  async #receive(
    missing: readonly InputFile[],
    receive: (missing: readonly InputFile[]) => Promise<void>,
  ): Promise<void> {
    const receiving = receive(missing);
    const hasArrived = receiving.then(
      () => true,
      () => false,
    );
    for (const file of missing) this.#files.set(file.sha256, { file, hasArrived });
    try {
      await receiving;
    } catch (thrown) {
      for (const file of missing) {
        this.#files.delete(file.sha256);
        removeFile(this.pathOf(file));
      }
      throw thrown;
    }
  }

  async #copy(file: InputFile, path: string): Promise<void> {
    await mkdir(dirname(path), { recursive: true });
    await copyFile(this.pathOf(file), path, constants.COPYFILE_FICLONE);
    restoreAttributes(path, file);
    const stored = this.#files.get(file.sha256);
    if (stored === undefined) return;
    this.#files.delete(file.sha256);
    this.#files.set(file.sha256, stored); // now the most recently used
  }

  #makeRoom(keptBytes: number): void {
    let storedBytes = 0;
    for (const { file } of this.#files.values()) storedBytes += file.sizeBytes;
    for (const [sha256, { file }] of this.#files) {
      if (storedBytes <= keptBytes) return;
      storedBytes -= file.sizeBytes;
      this.#files.delete(sha256);
      removeFile(join(this.#folder, sha256));
    }
  }
}
