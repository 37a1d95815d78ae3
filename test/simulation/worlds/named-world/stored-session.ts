// Reads an entry as docs/reference/formats/named-sessions.md describes it.
import { nodeCookieCrypto } from '@rserpool/pool';

const tagBytes = 16;

export type Entries = ReadonlyMap<string, { readonly value: string }>;

interface Entry {
  readonly state: string | null;
  readonly callEntry?: string;
  readonly open?: {
    readonly holder: string;
    readonly isStopped: boolean;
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

/** Whether the entry has anything that is as long as sealed data. */
export function hasData(entries: Entries, name: string): boolean {
  return /[\w+/]{22}/.test(entries.get(name)?.value ?? '');
}

/** @returns the session with its whole open call, the names of the parts that this takes, and one of them that is gone */
export function assemble(
  entries: Entries,
  name: string,
): { entry: Entry; parts: string[]; missing: string | undefined } {
  const session = JSON.parse(entries.get(name)?.value ?? '') as Entry;
  const { callEntry = '' } = session;
  const call = hasData(entries, callEntry)
    ? (JSON.parse(entries.get(callEntry)?.value ?? '') as Entry)
    : session;
  const { open, next } = call;
  if (open === undefined) return { entry: session, parts: [], missing: undefined };
  const older = (open.parts ?? []).flatMap(([writer, count]) =>
    Array.from({ length: count }, (_, index) => `#journal/${writer}/${index}`),
  );
  const segments = older.flatMap((part) => (JSON.parse(entries.get(part)?.value ?? '{}') as { journal?: string[] }).journal ?? []);
  const isCallGone =
    callEntry !== '' && call === session && entries.get(callEntry)?.value !== '{"version":2}';
  return {
    entry: { ...session, next, open: { ...open, journal: [...segments, ...open.journal] } },
    parts: callEntry === '' ? older : [callEntry, ...older],
    missing: isCallGone ? callEntry : older.find((part) => !hasData(entries, part)),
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
