import { StoredEntry } from './stored-entry.ts';
import type { SessionStore } from './types.ts';

/** A removal that is reported this soon after a write may have raced with it, even if the entry has changed since. */
const raceMs = 2_000;
/** Lets the page handle the `storage` events that are already queued. */
const queuedEventsMs = 20;

const page = globalThis as {
  addEventListener?(type: 'storage' | 'pagehide', listener: (event: Record<string, unknown>) => void): void;
};

interface Update {
  readonly id: string | undefined;
  readonly text: string;
  raceEndMs: number;
}

/** Keeps the calls of all tabs from using an entry that may have come back. */
interface CallBarrier {
  blockUntil(decided: Promise<void>): void;
  markOutdated(stamp: string): void;
}

/**
 * A logout takes no lock, so a write in another tab can race with it and bring the entry back. This removes it again.
 *
 * - If the write reaches the storage after the logout, the writing tab gets the event of a removal, but still finds the entry.
 * - If it arrives just before `localStorage.clear()`, Chromium still applies it to the clearing tab's cached copy. That tab gets the event
 *   of an update, but no longer finds the session's id. This counts only for announced updates, since other writers may not store an id.
 *
 * Both can also happen if another tab clears and restores the storage. Then an event follows that reports the entry's creation.
 */
export class LogoutGuard {
  readonly #storage: SessionStore;
  readonly #name: string;
  readonly #barrier: CallBarrier;
  /** This page's last write. Undefined if that started a new session. */
  #update: Update | undefined;
  /** Another tab's client has announced the entry's next event. */
  #isAnnounced = false;
  /** Defined while it is unknown who has brought the entry back. */
  #decide: ((verdict: 'keep' | 'remove') => void) | undefined;

  constructor(storage: SessionStore, name: string, barrier: CallBarrier) {
    this.#storage = storage;
    this.#name = name;
    this.#barrier = barrier;
    const entry = new StoredEntry(storage, name);
    page.addEventListener?.('storage', ({ storageArea, key, oldValue, newValue }) => {
      if (storageArea !== storage) return;
      if (key === entry.announcementKey) this.#isAnnounced = !!newValue;
      if ((key ?? name) !== name) return;
      if (!newValue) this.#onRemoval();
      else if (!oldValue) this.#decide?.('keep');
      else if (this.#isAnnounced && !entry.hasId && storage.getItem(name) === newValue)
        this.#removeUnlessRestored('');
      this.#isAnnounced = false;
    });
    page.addEventListener?.('pagehide', () => this.#decide?.('remove'));
  }

  onCreate(): void {
    this.#update = undefined;
  }

  onUpdate(id: string | undefined, text: string): void {
    const update = { id, text, raceEndMs: Infinity };
    this.#update = update;
    // A blocked page gets no events, so the time counts from when it runs again.
    setTimeout(() => (update.raceEndMs = performance.now() + raceMs), 0);
  }

  #onRemoval(): void {
    const update = this.#update;
    const text = this.#storage.getItem(this.#name);
    if (!update || !text) return;
    if (text === update.text || performance.now() < update.raceEndMs) this.#removeUnlessRestored(update.id);
  }

  #removeUnlessRestored(writtenId: string | undefined): void {
    if (this.#decide) return;
    const timer = setTimeout(() => this.#decide?.('remove'), queuedEventsMs);
    const decided = new Promise<void>((resolve) => {
      this.#decide = (verdict) => {
        this.#decide = undefined;
        clearTimeout(timer);
        resolve();
        if (verdict === 'remove') this.#remove(writtenId);
      };
    });
    this.#barrier.blockUntil(decided);
  }

  #remove(writtenId: string | undefined): void {
    const entry = new StoredEntry(this.#storage, this.#name);
    const { id } = entry;
    // `localStorage.clear()` also removes the id. Any other id belongs to the next session.
    if (id === undefined || (id !== '' && id !== writtenId)) return;
    entry.read();
    this.#storage.removeItem?.(this.#name);
    this.#barrier.markOutdated(entry.stamp);
  }
}
