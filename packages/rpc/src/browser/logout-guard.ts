import { StoredEntry } from './stored-entry.ts';
import { sleep } from './timers.ts';
import type { SessionStore } from './options.ts';
import { holdShared, logoutLockOf, markOutdated } from './web-locks.ts';
import type { Locks } from './web-locks.ts';

/** A removal that is reported this soon after a write may have raced with it, even if the entry has changed since. */
const raceMs = 2_000;
/** Lets the page handle the `storage` events that are already queued. */
const queuedEventsMs = 20;
/** How long calls wait for an announcement that arrives after its `storage` event. */
const announcementDelayMs = 100;

export interface Channel {
  postMessage(text: string): void;
  addEventListener(type: 'message', listener: (event: { data: unknown }) => void): void;
  /** Exists in Node, where a channel would keep a test with a simulated DOM running. */
  unref?(): void;
}

const page = globalThis as {
  navigator?: { locks?: Locks };
  addEventListener?(type: 'storage' | 'pagehide', listener: (event: Record<string, unknown>) => void): void;
};

interface Update {
  readonly id: string | undefined;
  readonly text: string;
  raceEndMs: number;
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
  /** This page's last write. Undefined if that started a new session. */
  #update: Update | undefined;
  /** Announces the client's updates to other tabs. A side entry would double the application's `storage` events. */
  readonly #channel: Channel | undefined;
  #announcedText: unknown;
  /** The last event's update, if the id was missing then. */
  #textWithoutId: unknown;
  /** Defined while it is unknown who has brought the entry back. */
  #decide: ((verdict: 'keep' | 'remove') => void) | undefined;

  constructor(storage: SessionStore, name: string, channel: Channel | undefined) {
    this.#storage = storage;
    this.#name = name;
    this.#channel = channel;
    channel?.unref?.();
    channel?.addEventListener('message', ({ data }) => {
      this.#announcedText = data;
      this.#removeIfAnnounced();
    });
    page.addEventListener?.('storage', ({ storageArea, key, oldValue, newValue }) => {
      if (storageArea !== storage || (key ?? name) !== name) return;
      this.#textWithoutId = undefined;
      if (!newValue) this.#onRemoval();
      else if (!oldValue) this.#decide?.('keep');
      else if (!new StoredEntry(storage, name).hasId) {
        this.#textWithoutId = newValue;
        this.#blockCallsUntil(sleep(announcementDelayMs));
        this.#removeIfAnnounced();
      }
    });
    page.addEventListener?.('pagehide', () => this.#decide?.('remove'));
  }

  onCreate(): void {
    this.#update = undefined;
  }

  onUpdate(id: string | undefined, text: string): void {
    const update = { id, text, raceEndMs: Infinity };
    this.#update = update;
    this.#channel?.postMessage(text);
    // A blocked page gets no events, so the time counts from when it runs again.
    setTimeout(() => (update.raceEndMs = performance.now() + raceMs), 0);
  }

  #removeIfAnnounced(): void {
    const text = this.#textWithoutId;
    if (text === this.#announcedText && text === this.#storage.getItem(this.#name))
      this.#removeUnlessRestored('');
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
    this.#blockCallsUntil(decided);
  }

  /** Keeps the calls of all tabs from using an entry that may have come back. */
  #blockCallsUntil(decided: Promise<unknown>): void {
    holdShared(page.navigator?.locks, logoutLockOf(this.#name), () => decided);
  }

  #remove(writtenId: string | undefined): void {
    const entry = new StoredEntry(this.#storage, this.#name);
    const { id } = entry;
    // `localStorage.clear()` also removes the id. Any other id belongs to the next session.
    if (id === undefined || (id !== '' && id !== writtenId)) return;
    entry.read();
    this.#storage.removeItem?.(this.#name);
    markOutdated(page.navigator?.locks, entry.stamp);
  }
}
