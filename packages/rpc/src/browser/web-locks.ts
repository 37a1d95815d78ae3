import { sleep } from './timers.ts';

export interface Locks {
  request(name: string, options: { mode?: 'shared' }, hold: () => Promise<unknown>): Promise<unknown>;
  query(): Promise<{ held: { name: string }[] }>;
}

/** A tab can get a lock before it sees what the last holder has stored. So for this long, that one keeps a lock named after what it has replaced. */
const outdatedMs = 2_000;

/** Makes other tabs wait while their copy of the storage still has this version of the entry. */
export function markOutdated(locks: Locks | undefined, stamp: string): void {
  holdShared(locks, stamp, () => sleep(outdatedMs));
}

export function logoutLockOf(name: string): string {
  return `rserpool-logout ${name}`;
}

export function holdShared(locks: Locks | undefined, name: string, hold: () => Promise<unknown>): void {
  locks?.request(name, { mode: 'shared' }, hold).catch(() => undefined); // a sandbox rejects locks
}
