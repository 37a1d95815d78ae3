import { randomBytes } from 'node:crypto';
import { accessSync, constants, lstatSync, mkdirSync, rmSync, statSync, writeFileSync } from 'node:fs';
import { homedir, tmpdir } from 'node:os';
import { join, resolve } from 'node:path';
import { messageOf } from '@rserpool/runtime';
import { ownerKeyBytes, ownerKeyName } from '../owner-key.ts';
import { checkRoom, isFull } from './disk-space.ts';

/** A temporary folder with less is a last resort. */
const ampleBytes = 2 ** 30;

const newPathIn = (parent: string): string =>
  resolve(parent, `rserpool-${randomBytes(6).toString('base64url')}`);

export const fromHome = (path: string): string => path.replace(/^~(?=\/|$)/, () => homedir());

/** Makes the folder if it is missing. */
export function holdsPrograms(folder: string, freeBytes = 0): boolean {
  const probe = newPathIn(folder);
  try {
    mkdirSync(folder, { recursive: true, mode: 0o700 });
    writeFileSync(probe, '', { mode: 0o700, flag: 'wx' });
    try {
      accessSync(probe, constants.X_OK); // fails on a mount with noexec
    } finally {
      rmSync(probe);
    }
    return !isFull(folder, freeBytes);
  } catch {
    return false;
  }
}

/** The system's temporary folder, or the home's cache if that is better. */
export function usableTmpdir(): string {
  const folders = [tmpdir(), resolve(homedir(), process.env['XDG_CACHE_HOME'] ?? '.cache', 'rserpool')];
  const having = (bytes: number): string | undefined => folders.find((each) => holdsPrograms(each, bytes));
  return having(ampleBytes) ?? having(0) ?? tmpdir();
}

/** The private folder of an element. Systems clean their temporary folders, and disks fill up, so it is looked after. */
export class ScratchSpace {
  readonly folder: string;
  readonly key = randomBytes(ownerKeyBytes);
  readonly keyFile: string;
  /** Has to drop what is only kept for later jobs. */
  clearCaches: (keepsNeeded?: boolean) => void = () => undefined;
  #count = 0;

  constructor(parent = tmpdir()) {
    this.folder = newPathIn(parent);
    this.keyFile = join(this.folder, ownerKeyName);
  }

  /** Makes what is missing. @throws if that fails */
  repair(): void {
    const uid = process.geteuid?.();
    const key = statSync(this.keyFile, { throwIfNoEntry: false });
    if (key?.size === ownerKeyBytes && key.uid === uid) return;
    this.clearCaches();
    mkdirSync(this.folder, { recursive: true, mode: 0o700 });
    // Once it was removed, anybody could take its name.
    if (lstatSync(this.folder).uid !== uid) throw new Error(`${this.folder} belongs to another account`);
    writeFileSync(this.keyFile, this.key, { mode: 0o600 });
  }

  newFolder(): string {
    const folder = join(this.folder, `job-${++this.#count}`);
    mkdirSync(folder); // faster than to wait for another thread
    return folder;
  }

  /** @returns why no job could run here, even after repairs */
  problem(): string | undefined {
    try {
      this.repair();
      checkRoom(this.folder);
      rmSync(this.newFolder(), { recursive: true });
      return undefined;
    } catch (thrown) {
      return messageOf(thrown);
    }
  }
}
