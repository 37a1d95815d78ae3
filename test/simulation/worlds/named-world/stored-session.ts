// Reads an entry as docs/reference/formats/named-sessions.md describes it.
import { nodeCookieCrypto } from '@rserpool/pool';

const tagBytes = 16;
const removedValue = '{"version":2,"isRemoved":true}';

export type Entries = ReadonlyMap<string, { readonly value: string }>;

interface Entry {
  readonly state: string | null;
  readonly callEntry?: string;
  readonly open?: {
    readonly holder: string;
    readonly isStopped: boolean;
    readonly isUnattended?: boolean;
    readonly untilMs: number;
    readonly steps?: string;
    readonly parts?: readonly (readonly [writer: string, count: number])[];
    readonly journal: readonly string[];
  };
  readonly next?: { readonly holder: string } | undefined;
  readonly ended: readonly { readonly outcome: string; readonly answer?: string }[];
  readonly endedCount: number;
}

export interface StoredSession extends Entry {
  /** Of the ledger in its state. */
  readonly lines: readonly string[];
  /** Of the open call: the input, and then one line for each entry. */
  readonly journalText: string;
}

export const noSession: StoredSession = { state: null, ended: [], endedCount: 0, lines: [], journalText: '' };

export function isPart(name: string): boolean {
  return name.startsWith('#call/') || name.startsWith('#journal/');
}

/** A store without `delete` keeps an empty entry in its place. */
export function isGone(entries: Entries, name: string): boolean {
  return (entries.get(name)?.value ?? removedValue) === removedValue;
}

/** @returns the session with its whole open call, and the names of the parts that this takes */
export function assemble(entries: Entries, name: string): { entry: Entry; parts: string[] } {
  const read = (each: string): unknown => JSON.parse(entries.get(each)?.value ?? '{}');
  const session = read(name) as Entry;
  const { callEntry } = session;
  const call = read(callEntry ?? name) as Partial<Entry>;
  const { open, next } = call.open === undefined ? session : call;
  if (open === undefined) return { entry: session, parts: [] };
  const older = (open.parts ?? []).flatMap(([writer, count]) =>
    Array.from({ length: count }, (_, index) => `#journal/${writer}/${index}`),
  );
  const segments = older.flatMap((part) => (read(part) as { journal?: string[] }).journal ?? []);
  return {
    entry: { ...session, next, open: { ...open, journal: [...segments, ...open.journal] } },
    parts: callEntry === undefined ? older : [callEntry, ...older],
  };
}

/** Knows what servers have encrypted, and so needs none of their keys. */
export class Unsealer {
  /** By the tag, with which all sealed data ends. */
  readonly #texts = new Map<string, string>();
  readonly #encrypt = nodeCookieCrypto.encryptAes256Gcm.bind(nodeCookieCrypto);

  /** @param books an answer of a deletion is stored only if it is empty, so its text gets the job's label from there */
  constructor(books: { readonly lastDeletion: string }) {
    const encryptAes256Gcm: typeof nodeCookieCrypto.encryptAes256Gcm = (
      key,
      nonce,
      additionalData,
      plaintext,
    ) => {
      const sealed = this.#encrypt(key, nonce, additionalData, plaintext);
      const text = Buffer.from(plaintext).toString();
      this.#texts.set(tagOf(sealed), text.startsWith('result\n') ? `${text} ${books.lastDeletion}` : text);
      return sealed;
    };
    Object.assign(nodeCookieCrypto, { encryptAes256Gcm });
  }

  /** @param sealed in base64 */
  textOf(sealed: string | null | undefined): string {
    if (typeof sealed !== 'string') return '';
    const text = this.#texts.get(tagOf(Buffer.from(sealed, 'base64')));
    if (text === undefined) throw new RangeError(`no server has sealed ${sealed}`);
    return text;
  }

  read(entry: Entry): StoredSession {
    const lines = this.#linesOf(entry.state);
    const journalText = (entry.open?.journal ?? []).map((segment) => this.textOf(segment)).join('');
    return { ...entry, lines, journalText };
  }

  close(): void {
    Object.assign(nodeCookieCrypto, { encryptAes256Gcm: this.#encrypt });
  }

  /** A whole cookie can be followed by one with only the fields that have changed. */
  #linesOf(state: string | null): string[] {
    const bytes = Buffer.from(state ?? '', 'base64');
    for (let end = bytes.length; end >= tagBytes; end--) {
      const [, fields = '{}'] = this.#texts.get(tagOf(bytes.subarray(0, end)))?.split('\n') ?? [];
      const { lines } = JSON.parse(fields) as { lines?: string[] };
      if (lines !== undefined) return lines;
    }
    return [];
  }
}

function tagOf(sealed: Uint8Array): string {
  return Buffer.from(sealed.subarray(-tagBytes)).toString('hex');
}

/** The steps and sources that a journal allows to start. */
export function startedIn({ journalText }: StoredSession): string[] {
  return Array.from(journalText.matchAll(/^started null\t\["(.*)",/gm), ([, name = '']) => name);
}

/** The steps and sources that have come to their end. */
export function recordedIn({ journalText }: StoredSession): string[] {
  return Array.from(journalText.matchAll(/^(?:value|error|end) "(.*?)"\t/gm), ([, name = '']) => name);
}
