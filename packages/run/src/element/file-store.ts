import { constants, existsSync } from 'node:fs';
import { copyFile, mkdir } from 'node:fs/promises';
import { dirname, join } from 'node:path';
import { largeInputBytes } from '../conversation.ts';
import type { InputFile } from '../conversation.ts';
import { restoreAttributes } from '../file-tree.ts';
import { removeFile, withSpace } from './disk-space.ts';
import { LinkedFile } from './linked-file.ts';
import { PlacedInputs } from './placed-inputs.ts';

/** Input files that an element keeps for further jobs. With more, those go first that were not used for the longest time. */
const maxStoredBytes = 8_589_934_592;

interface StoredFile {
  /** Its size can be unknown until it has arrived. */
  readonly file: InputFile;
  /** False if its user was lost before it had sent the whole file. */
  readonly hasArrived: Promise<boolean>;
  /** Set once a job has had a link to it. */
  linked?: LinkedFile;
}

/** Gets files from the user, and writes them to {@link FileStore.pathOf}. */
type Receive = (missing: readonly InputFile[]) => Promise<void>;

/** Contents of files by their SHA-256. Users send each content once, however many jobs need it. */
export class FileStore {
  readonly #folder: string;
  readonly #isNeeded: (sha256: string) => boolean;
  readonly #maxBytes: number;
  /** Least recently used first. */
  readonly #files = new Map<string, StoredFile>();
  /** For each job that is getting its files, or has links to them, their hashes. None of these is removed. */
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

  pathOf({ sha256 }: InputFile): string {
    return join(this.#folder, sha256);
  }

  /** Copies files into a folder. */
  async place(files: readonly InputFile[], folder: string, receive: Receive): Promise<void> {
    (await this.lend(files, [], folder, receive)).release();
  }

  /**
   * Puts files into the folder of a job.
   * @param shared the paths of those that may be hard links, instead of copies
   * @returns has to be released before the folder is removed
   */
  async lend(
    files: readonly InputFile[],
    shared: readonly string[],
    folder: string,
    receive: Receive,
  ): Promise<PlacedInputs> {
    const hashes = new Set(files.map(({ sha256 }) => sha256));
    const placed = new PlacedInputs(() => {
      this.#inUse.delete(hashes);
      if (files.length > 0) this.trim();
    });
    const mayLink = new Set(shared);
    this.#inUse.add(hashes);
    try {
      for (let left = files; left.length > 0;) {
        await this.#fetch(left, receive);
        // All copies must be over before anybody removes the folder.
        const steps = await Promise.allSettled(
          left.map((file) => this.#put(file, join(folder, file.path), mayLink.has(file.path), placed)),
        );
        for (const step of steps) if (step.status === 'rejected') throw step.reason;
        left = left.filter((_, index) => steps[index]?.status === 'fulfilled' && !steps[index].value);
      }
    } catch (thrown) {
      placed.release();
      throw thrown;
    }
    for (const { path, sha256 } of files) if (!mayLink.has(path)) hashes.delete(sha256);
    for (const { path, sha256 } of files) if (mayLink.has(path)) hashes.add(sha256);
    return placed;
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
        left.filter(({ sha256 }) => !this.#files.has(sha256)).map((file) => [file.sha256, file]),
      );
      if (missing.size > 0) await this.#receive([...missing.values()], receive);
      // Others may be sending the rest. If one of them is lost, this user has to send its files.
      const arrived = await Promise.all(left.map((file) => this.#has(file)));
      left = left.filter((_, index) => arrived[index] !== true);
    }
  }

  /** Systems remove old files from the temporary folder, and jobs may write to what they have a link to. */
  async #has(file: InputFile): Promise<boolean> {
    const stored = this.#files.get(file.sha256);
    if (stored === undefined || !(await stored.hasArrived)) return false;
    const isChanged = await stored.linked?.isChanged();
    if (this.#files.get(file.sha256) !== stored) return false;
    if (isChanged !== true && existsSync(this.pathOf(file))) return true;
    this.#remove(file);
    return false;
  }

  async #receive(missing: readonly InputFile[], receive: Receive): Promise<void> {
    const sizeBytes = missing.reduce((sum, file) => sum + file.sizeBytes, 0);
    const receiving = this.#withSpace(sizeBytes, () => receive(missing));
    const hasArrived = receiving.then(
      () => true,
      () => false,
    );
    for (const file of missing) this.#files.set(file.sha256, { file, hasArrived });
    try {
      await receiving;
    } catch (thrown) {
      for (const file of missing) this.#remove(file);
      throw thrown;
    }
  }

  /** @returns false if a job has changed the stored file meanwhile */
  async #put(file: InputFile, path: string, mayLink: boolean, placed: PlacedInputs): Promise<boolean> {
    const [stored, source] = [this.#files.get(file.sha256), this.pathOf(file)];
    const isStored = (): boolean => this.#files.get(file.sha256) === stored;
    const isLarge = file.sizeBytes >= largeInputBytes;
    if (stored === undefined || !(await stored.hasArrived)) return false;
    await mkdir(dirname(path), { recursive: true });
    // Where the file system shares content until somebody writes, a copy costs nothing.
    const isCloned = isLarge && (await succeeds(copyFile(source, path, constants.COPYFILE_FICLONE_FORCE)));
    if (!isCloned && isLarge && mayLink && isStored()) {
      const linked = (stored.linked ??= new LinkedFile(source, file.sha256));
      const link = linked.link(file, path);
      if (link !== undefined) {
        placed.add(file.path, path, { file: linked, link });
        return this.#used(stored);
      }
    }
    const copy = (): Promise<void> => copyFile(source, path, constants.COPYFILE_FICLONE);
    if (!isCloned)
      await (isLarge ? this.#withSpace(file.sizeBytes, copy) : copy()).catch((thrown: unknown) => {
        if (isStored()) throw thrown;
      });
    if ((await stored.linked?.isChanged()) === true || !isStored()) {
      removeFile(path);
      return false;
    }
    restoreAttributes(path, file);
    if (isLarge) placed.add(file.path, path);
    return this.#used(stored);
  }

  /** Makes it the most recently used. */
  #used(stored: StoredFile): true {
    this.#files.delete(stored.file.sha256);
    this.#files.set(stored.file.sha256, stored);
    return true;
  }

  #withSpace(sizeBytes: number, write: () => Promise<void>): Promise<void> {
    return withSpace(this.#folder, sizeBytes, () => this.clear(true), write);
  }

  #makeRoom(keptBytes: number, isKept: (sha256: string) => boolean): void {
    let storedBytes = 0;
    for (const { file } of this.#files.values()) storedBytes += file.sizeBytes;
    for (const [sha256, { file }] of this.#files) {
      if (storedBytes <= keptBytes) return;
      if (isKept(sha256) || [...this.#inUse].some((hashes) => hashes.has(sha256))) continue;
      storedBytes -= file.sizeBytes;
      this.#remove(file);
    }
  }

  #remove(file: InputFile): void {
    this.#files.delete(file.sha256);
    removeFile(this.pathOf(file));
  }
}

const succeeds = (work: Promise<void>): Promise<boolean> =>
  work.then(
    () => true,
    () => false,
  );
