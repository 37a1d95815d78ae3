import { randomBytes } from 'node:crypto';
import { lstatSync, mkdirSync, rmdirSync, statSync, writeFileSync } from 'node:fs';
import { tmpdir } from 'node:os';
import { join, resolve } from 'node:path';
import { messageOf } from '../errors.ts';
import { ownerKeyBytes, ownerKeyName } from '../owner-key.ts';
import { checkRoom } from './disk-space.ts';

/** The private folder of an element. Systems clean their temporary folders, and disks fill up, so it is looked after. */
export class ScratchSpace {
  readonly folder = resolve(tmpdir(), `rserpool-${randomBytes(6).toString('base64url')}`);
  readonly key = randomBytes(ownerKeyBytes);
  readonly keyFile = join(this.folder, ownerKeyName);
  /** Has to drop what is only kept for later jobs. */
  clearCaches: (keepsNeeded?: boolean) => void = () => undefined;
  #count = 0;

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
      rmdirSync(this.newFolder());
      return undefined;
    } catch (thrown) {
      return messageOf(thrown);
    }
  }
}
