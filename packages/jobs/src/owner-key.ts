import { createHmac } from 'node:crypto';
import { lstatSync, readFileSync } from 'node:fs';
import { basename } from 'node:path';

/*
 * All accounts of a machine can reach a loopback address. So an element that runs only its owner's jobs keeps a secret in a file that only the
 * owner can read, and names the file in its greeting. Each job comes with an HMAC under that secret.
 */

export const ownerKeyName = 'rserpool-owner-key';
export const ownerKeyBytes = 32;
export const onlyOwner =
  'it runs only jobs of the account that started it; --allow-local there admits all accounts of the machine';

export function ownerProof(key: Uint8Array, challenge: string, text: string): string {
  return createHmac('sha256', key).update(challenge).update(text).digest('base64');
}

/** @returns undefined unless it is such a file, and our own: anybody's element can name any path */
export function readOwnerKey(path: string): Uint8Array | undefined {
  if (process.geteuid === undefined || basename(path) !== ownerKeyName) return undefined;
  try {
    const file = lstatSync(path);
    const isOurs = file.isFile() && file.uid === process.geteuid() && file.size === ownerKeyBytes;
    return isOurs ? readFileSync(path) : undefined;
  } catch {
    return undefined;
  }
}
