import { StoredEntry } from './stored-entry.ts';
import type { SessionStore } from './types.ts';

/** A removal that is reported this soon after a write is assumed to have raced with it. */
const raceMs = 2_000;
/** Lets the page handle the `storage` events that are already queued. */
const queuedEventsMs = 20;

const page = globalThis as {
  addEventListener?(type: 'storage', listener: (event: Record<string, unknown>) => void): void;
};

interface Update {
  readonly id: string | undefined;
  readonly text: string;
  raceEndMs: number;
}

/** A logout in another tab takes no lock, so a write of this tab can race with it and bring the entry back. This removes it again. */
export class LogoutGuard {
  readonly #storage: SessionStore;
  readonly #name: string;
  readonly #onRemove: (stamp: string) => void;
  /** This page's last write. Undefined if that started a new session. */
  #update: Update | undefined;
  #recheck: ReturnType<typeof setTimeout> | undefined;

  constructor(storage: SessionStore, name: string, onRemove: (stamp: string) => void) {
    this.#storage = storage;
    this.#name = name;
    this.#onRemove = onRemove;
    page.addEventListener?.('storage', ({ storageArea, key, newValue }) => {
      if (storageArea !== storage || (key ?? name) !== name) return;
      clearTimeout(this.#recheck);
      if (!newValue) this.#onRemoval();
    });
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
    if (performance.now() < (this.#update?.raceEndMs ?? 0)) this.#remove();
    // Either the event is late, or the application has put the entry back. In that case the next event cancels the timer.
    else if (this.#holdsOwnWrite)
      this.#recheck = setTimeout(() => {
        if (this.#holdsOwnWrite) this.#remove();
      }, queuedEventsMs);
  }

  get #holdsOwnWrite(): boolean {
    return this.#storage.getItem(this.#name) === this.#update?.text;
  }

  #remove(): void {
    const entry = new StoredEntry(this.#storage, this.#name);
    const { id } = entry;
    // `localStorage.clear()` also removes the id. Any other id belongs to the next session.
    if (id === undefined || (id !== '' && id !== this.#update?.id)) return;
    entry.read();
    this.#storage.removeItem?.(this.#name);
    this.#onRemove(entry.stamp);
  }
}
