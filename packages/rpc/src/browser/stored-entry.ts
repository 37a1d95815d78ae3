import type { SessionStore } from './options.ts';

export interface StoredCall {
  readonly id: string;
  readonly method: string;
  readonly input: string;
  readonly key?: string | undefined;
  /** When its journal began, in Unix time. Absent in entries whose steps have no start times. */
  readonly startedAtMs?: number;
  /** Only for a resume in a named session: the page has seen the call as stopped. */
  readonly isStopped?: boolean;
}

/** A call with steps that has not come to its end. */
export interface OpenSteps {
  /** Undefined if it has come in a token, which does not show it. */
  readonly call?: StoredCall;
  /** Names the only reader who may add to its journal. */
  readonly reader?: string;
  /** That one has stopped the call. */
  readonly isStopped?: boolean;
  /** The position at which it has done so. Defined until a server has heard of it. */
  readonly leftAt?: string | undefined;
}

/** All of a session but the segments of its journal. */
export interface Head {
  /** Empty until a relay has given it one. */
  readonly token: string;
  /**
   * A call that has changed the state before its end, as by the defaults of new fields: its method with its input, and its position.
   * Without them, repeating the call after a reload would give it new idempotency keys.
   */
  readonly call?: string | undefined;
  readonly position?: string | undefined;
  readonly steps?: OpenSteps | undefined;
}

/** The whole cookie in a token, behind the version. */
export const wholePart = /^(s\d\.)([^.~]*)/;
/** Between calls, a token up to this length stands whole in the entry. */
const maxInlineLength = 90_000;
/** The end of a cookie stays in the entry. It tells one cookie from another, and the rest is of no use once the entry is removed. */
const tailLength = 24;
/** Keeps side entries apart from a program's own, such as `cart#0`. */
const sideMark = '#rserpool';
const markerPrefix = '#new';

/** What `localStorage` and `sessionStorage` have beyond a {@link SessionStore}. */
interface BrowserStorage extends SessionStore {
  readonly length: number;
  key(index: number): string | null;
}

/**
 * A session in a storage (docs/reference/formats/calls.md). The entry `NAME` has a line for each member of the head, and writing it commits. What
 * is large and seldom changes stands beside it: the whole cookie in the side entry `#a` or `#b`, and the journal in `#0` and following.
 */
export class StoredEntry {
  head: Head = { token: '' };
  journal: string[] = [];
  /** Is called before each write. */
  onWrite: (() => void) | undefined;
  readonly #storage: SessionStore | undefined;
  readonly #name: string;
  /** The entry as it was last seen. */
  #text = '';

  constructor(storage: SessionStore | undefined, name: string) {
    this.#storage = storage;
    this.#name = name;
  }

  get text(): string {
    return this.#text;
  }

  /** Differs after each write. It names a lock, so a tab of another release must get the same text. */
  get stamp(): string {
    const { token, position, steps } = this.head;
    const parts = token.split('.').map((part) => part.slice(0, tailLength) + part.slice(-tailLength));
    return [this.#name, parts, position, steps?.reader, steps?.leftAt, this.journal.length].join();
  }

  /** Tells a session from the next one in the same entry, also for a page that has slept through the logout. Undefined without an entry. */
  get id(): string | undefined {
    return this.#get('') ? (this.#isOfBrowser ? this.#get('#id') : '') : undefined;
  }

  /** True after every write to a browser's storage. If the entry was stored without an id, the id is empty. */
  get hasId(): boolean {
    return this.#isOfBrowser && this.#storage?.getItem(this.#keyOf('#id')) !== null;
  }

  get #isOfBrowser(): boolean {
    return Object.prototype.toString.call(this.#storage) === '[object Storage]';
  }

  /** An application's own store may hold one text, whatever its name. */
  get #hasSideEntries(): boolean {
    return !!this.#text && !this.#get('#');
  }

  /** Takes over what others have written. */
  read(): void {
    const text = this.#get('');
    if (text !== this.#text) {
      this.head = this.parse(text);
      this.journal = [];
      this.#text = text;
    }
    const { steps } = this.head;
    const [reader, leftAt] = this.#isOfBrowser ? this.#get('#left').split('\n') : [];
    if (reader && steps?.reader === reader)
      this.head = {
        ...this.head,
        steps: { ...steps, isStopped: true, leftAt: leftAt === '' ? undefined : leftAt },
      };
    if (steps && this.#hasSideEntries)
      for (let next; (next = this.#get(`#${this.journal.length}`));) this.journal.push(next);
  }

  parse(text: string): Head {
    const [first = '', call, position, steps] = text.trim().split('\n');
    const token = first.replace(/#[ab]/, (slot) => this.#get(slot));
    return { token, call, position, steps: steps ? (JSON.parse(steps) as OpenSteps) : undefined };
  }

  /** If the storage throws, nothing has changed. @param beginsJournal drops the segments so far, as a head without steps does */
  write(head: Head, beginsJournal = false): void {
    const { call, position, steps } = head;
    // A token whose call is unfinished has the version `s2`, also without its segments.
    const token = head.token.replace(/^s[12]\./, steps ? 's2.' : 's1.');
    const [last = ''] = /^s\d\.#[ab]/.exec(this.#text) ?? [];
    const whole = wholePart.exec(token)?.[2] ?? '';
    if (steps && this.#storage && !this.#hasSideEntries)
      throw new TypeError(
        "steps need a storage that keeps entries by their names. Use localStorage, or make 'getItem' and 'setItem' use their name argument.",
      );
    this.onWrite?.();
    if (!this.#text && this.#isOfBrowser) this.#set('#id', String(Math.random()));
    if (this.#isOfBrowser && !this.hasId) this.#set('#id', '');
    let slot = '';
    const isInCall = !!(steps ?? position) && token.startsWith('s3');
    if (this.#hasSideEntries && (isInCall || token.length > maxInlineLength)) {
      const isThere = last && whole === wholePart.exec(this.head.token)?.[2];
      slot = isThere ? last.slice(-2) : last.endsWith('a') ? '#b' : '#a';
      if (!isThere) this.#set(slot, whole.slice(0, -tailLength));
    }
    const first = slot ? token.replace(wholePart, `$1${slot}${whole.slice(-tailLength)}`) : token;
    if (beginsJournal) this.#dropJournal();
    this.#set('', [first, call, position, JSON.stringify(steps)].join('\n').trimEnd());
    this.#text = this.#get('');
    this.head = { ...head, token };
    if (!steps) this.#dropJournal();
    for (const other of ['#a', '#b'])
      if (other !== slot && this.#hasSideEntries && this.#get(other)) this.#remove(other);
  }

  /** Removes the entry and its side entries. */
  clear(): void {
    // Markers go first, or another tab could pick an old one for a call of the next session.
    for (const marker of this.#markers()) this.#remove(marker);
    this.#remove('');
    this.#dropJournal();
    for (const side of ['#a', '#b']) if (this.#get(side)) this.#remove(side);
    if (this.hasId) this.#remove('#id');
    this.head = { token: '' };
    this.#text = '';
  }

  /**
   * A marker is a side entry that stays until the logout, and so shows that to calls whose session has no entry yet. Its name is random, so
   * that tabs never overwrite each other's. Calls share it, because every write causes a `storage` event in other tabs.
   * @returns undefined if the entry exists, or for an application's own store, whose keys cannot be listed
   */
  ensureMarker(): string | undefined {
    if (!this.#isOfBrowser || this.#get('')) return undefined;
    const [marker = markerPrefix + Math.random().toString(36).slice(2)] = this.#markers();
    if (!this.hasMarker(marker)) this.#set(marker, '1');
    return marker;
  }

  hasMarker(marker: string): boolean {
    return this.#get(marker) !== '';
  }

  /** Needs no turn, for which a page that is about to unload cannot wait. */
  noteStop(reader: string, position = ''): void {
    if (this.#isOfBrowser && this.#get('')) this.#set('#left', `${reader}\n${position}`);
  }

  append(segments: string): void {
    this.onWrite?.();
    // A write that races with another tab's logout leaves a segment of the old journal, which must not become part of this one.
    const next = `#${this.journal.length + 1}`;
    if (this.#get(next)) this.#remove(next);
    this.#set(`#${this.journal.length}`, segments);
    this.journal.push(segments);
  }

  /** From its end, so that whatever remains of it can be found. */
  #dropJournal(): void {
    let count = 0;
    if (this.#isOfBrowser) this.#remove('#left');
    if (!this.#get('#')) while (this.#get(`#${count}`)) count++;
    while (count-- > 0) this.#remove(`#${count}`);
    this.journal = [];
  }

  #markers(): string[] {
    if (!this.#isOfBrowser) return [];
    const storage = this.#storage as BrowserStorage;
    const prefix = this.#keyOf(markerPrefix);
    const keys = Array.from({ length: storage.length }, (_, index) => storage.key(index) ?? '');
    return keys.filter((key) => key.startsWith(prefix)).map((key) => markerPrefix + key.slice(prefix.length));
  }

  #keyOf(side: string): string {
    return this.#name + (side && sideMark + side);
  }

  #get(side: string): string {
    const text = this.#storage?.getItem(this.#keyOf(side)) ?? '';
    if (typeof text === 'object' && 'then' in text)
      throw new TypeError(
        "'storage' must be synchronous, like localStorage, but its 'getItem' returned a promise",
      );
    return text;
  }

  #set(side: string, text: string): void {
    try {
      this.#storage?.setItem(this.#keyOf(side), text);
    } catch (thrown) {
      if ((thrown as Partial<Error> | undefined)?.name !== 'QuotaExceededError') throw thrown;
      const message = `the storage quota has no room for ${text.length} more characters, so the stored session is unchanged. Remove other entries of this origin, and repeat the call.`;
      throw new Error(message, { cause: thrown });
    }
  }

  #remove(side: string): void {
    if (this.#storage?.removeItem) this.#storage.removeItem(this.#keyOf(side));
    else this.#set(side, '');
  }
}
