import { linkSync, lstatSync, rmSync } from 'node:fs';
import type { Stats } from 'node:fs';
import type { InputFile } from '../conversation.ts';
import { hashFile } from '../file-transfer.ts';
import { restoreAttributes } from '../file-tree.ts';

/** What one job has of a {@link LinkedFile}. */
export interface Link {
  readonly path: string;
  /** Another job has had the file at the same time. */
  isShared: boolean;
}

/** Changes when somebody writes to the file, or replaces it. */
export const stampOf = (found: Stats | undefined): string =>
  found === undefined ? 'none' : `${found.ino} ${found.size} ${found.mtimeMs}`;

/**
 * A stored file to which jobs have hard links. It is not made read-only: that would not stop root, and other programs might go on without
 * their write. Instead, every change is noticed.
 */
export class LinkedFile {
  readonly #path: string;
  readonly #sha256: string;
  readonly #links = new Set<Link>();
  /** The file as this class has left it. */
  #known: Stats;
  #attributes = '';
  #isChanged = false;
  /** Its inode has changed. That may be a `chmod` or `mv`, or a write whose time was set back. */
  #isDoubtful = false;
  #hashing = Promise.resolve();

  constructor(path: string, sha256: string) {
    this.#path = path;
    this.#sha256 = sha256;
    this.#known = lstatSync(path);
  }

  /** @returns undefined if the job needs a copy: all links have the same mode and time, and some file systems have none */
  link(file: InputFile, path: string): Link | undefined {
    const attributes = `${file.mode} ${file.modifiedAtMs ?? ''}`;
    if (this.look()) return undefined;
    const differs = attributes !== this.#attributes || (this.#known.mode & 0o777) !== file.mode;
    if ((differs && this.#links.size > 0) || (file.mode & 0o400) === 0) return undefined;
    try {
      if (differs) restoreAttributes(this.#path, file);
      this.#attributes = attributes;
      linkSync(this.#path, path);
    } catch {
      return undefined;
    } finally {
      this.#known = lstatSync(this.#path);
    }
    const link = { path, isShared: this.#links.size > 0 };
    for (const other of this.#links) other.isShared = true;
    this.#links.add(link);
    return link;
  }

  unlink(link: Link): void {
    this.#links.delete(link);
    if (this.look()) return;
    try {
      if (lstatSync(link.path).ino === this.#known.ino) rmSync(link.path);
      this.#known = lstatSync(this.#path);
    } catch {
      // The job has removed the link or locked its folder. The next look then finds the file doubtful.
    }
  }

  /** @returns whether it is known by now that somebody has written to it */
  look(): boolean {
    if (this.#isChanged) return true;
    const found = lstatSync(this.#path, { throwIfNoEntry: false });
    this.#isChanged = stampOf(found) !== stampOf(this.#known);
    this.#isDoubtful ||= found?.ctimeMs !== this.#known.ctimeMs;
    this.#known = found ?? this.#known;
    return this.#isChanged;
  }

  async isChanged(): Promise<boolean> {
    if (!this.look() && this.#isDoubtful) {
      this.#isDoubtful = false;
      this.#hashing = this.#hashing.then(async () => {
        const sha256 = await hashFile(this.#path, this.#known.size).catch(() => undefined);
        this.#isChanged ||= sha256 !== this.#sha256;
      });
    }
    await this.#hashing;
    return this.#isChanged;
  }
}
