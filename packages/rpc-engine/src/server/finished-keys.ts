// What a sealed state remembers of its last finished calls with a `key` or a `parent`. It is stored data (docs/reference/formats/calls.md).
import { encodeUtf8 } from '@rserpool/pool-engine/internal';
import { sessionKeyMark, stepKeyMark } from '../history-name.ts';
import type { Digest } from './server-options.ts';

/** How many keys a session remembers, unless its holder asks for more. They take about 530 characters of a token. */
const defaultRememberedKeys = 32;
/** The most that a holder can ask for. */
export const maxRememberedKeys = 1_000;
/** For a holder that stores older keys itself. Only the keys in the state have answers. */
const keysBeforeMove = 100;
/** Of the newest answer for a step, whose retry is the most likely one. */
export const maxKeptAnswerBytes = 16_384;
/** All answers together take this much for each key of the limit, unless the newest one is larger. */
const answerBytesPerKey = 32;

/** An entry is a digest of the key and the method (54 bits), and one of the input (18 bits). */
const nameLength = 9;
const entryLength = 12;
/** Begins the entry of a call whose steps have ended with an error. The rest is the start of its idempotency key. */
const failedMark = '!';
/** Stands in place of the input's digest for a stream that was stopped before its end. */
const stoppedMark = '...';
/** The same in a named session, for a call whose steps have ended with an error. */
const spentMark = '!!!';
/** Such a call has compensated nothing, so it may run again with the same idempotency keys. The other kind of client would get other ones. */
const repeatableMark = '~~~';
/** Stands in place of the input's digest for a call that has returned without a change. It may have refused, so a repeat must not take it for done. */
const unchangedMark = '===';
/** A key that has left the state begins with a name of this length. */
export const movedNameLength = 12;

export type FirstCall = 'succeeded' | 'unchanged' | 'other-input' | 'stopped' | 'failed';

/** The last answer of a call that a step has made, with its value as text. Of any other call, only the code of an error is kept. */
export type KeptAnswer = readonly [entry: string, type: 'result' | 'error' | 'code', text: string];

export interface FinishedKeys {
  /** Entries in a row, the oldest first. */
  readonly keys: string;
  /** Of some of those calls, the oldest first. */
  readonly answers?: readonly KeptAnswer[] | undefined;
}

/** What a state remembers of a call that succeeds. @param key as servers get it */
export function keyEntryOf(digest: Digest, key: string, method: string, inputDigest: () => string): string {
  // A state needs no scope for its keys. A gateway's headers, and the mark of a token of version 2, can differ in a repeat.
  const name = key.startsWith(sessionKeyMark) ? key.slice(key.indexOf('[')) : key;
  const nameDigest = digest(encodeUtf8(JSON.stringify([name, method])));
  return withEnding(nameDigest, key.startsWith(stepKeyMark) ? nameDigest : inputDigest());
}

function withEnding(entry: string, ending: string): string {
  return entry.slice(0, nameLength) + ending.slice(0, entryLength - nameLength);
}

export function entryOfStop(successEntry: string): string {
  return withEnding(successEntry, stoppedMark);
}

export function entryOfNoChange(successEntry: string): string {
  return withEnding(successEntry, unchangedMark);
}

export function entryOfNamedFailure(successEntry: string, isRepeatable: boolean): string {
  return withEnding(successEntry, isRepeatable ? repeatableMark : spentMark);
}

export function isRepeatable(entry: string): boolean {
  return entry.endsWith(repeatableMark);
}

/** @param own the entry of a call, and `found` that of an earlier one with its key. Both may be in the moved form. */
export function firstCallOf(own: string, found: string): FirstCall {
  const ending = found.slice(nameLength - entryLength);
  if (ending === spentMark || ending === repeatableMark) return 'failed';
  if (ending === stoppedMark) return 'stopped';
  if (ending === unchangedMark) return 'unchanged';
  return own.endsWith(ending) ? 'succeeded' : 'other-input';
}

/** An entry as a store may see it. The digest of the input is hashed with that of the key, or it would give small inputs away. */
export function movedForm(digest: Digest, entry: string): string {
  const name = digest(encodeUtf8(entry.slice(0, nameLength))).slice(0, movedNameLength);
  const ending = entry.slice(nameLength);
  const isMark = [stoppedMark, spentMark, unchangedMark].includes(ending);
  return name + (isMark ? ending : digest(encodeUtf8(entry)).slice(0, ending.length));
}

/** @returns the entries that a holder can look up by a call's key */
export function movableEntriesOf(finished: FinishedKeys | undefined): string[] {
  return entriesOf(finished).filter((entry) => !entry.startsWith(failedMark) && !isRepeatable(entry));
}

function entriesOf(finished: FinishedKeys | undefined): string[] {
  const { keys = '' } = finished ?? {};
  return Array.from({ length: keys.length / entryLength }, (_, index) =>
    keys.slice(index * entryLength, (index + 1) * entryLength),
  );
}

/** Such a call has left the state alone. Only its idempotency keys are spent, so a call that gets other ones may run. */
export function entryOfFailure(idempotencyKey: string): string {
  return (failedMark + idempotencyKey).slice(0, entryLength);
}

/** @returns the newest entry of a call with the same key and method, whose input may differ */
export function findSuccess({ keys }: FinishedKeys, entry: string): string | undefined {
  return find(keys, entry.slice(0, nameLength));
}

export function hasFailure({ keys }: FinishedKeys, entry: string): boolean {
  return find(keys, entry) !== undefined;
}

/**
 * @param wantedKeys a call that asks for fewer does not make a session forget those of its other holders. With `movesKeys`, the list does
 * get shorter, unless it has failures that no holder could look up.
 */
export function withFinished(
  finished: FinishedKeys | undefined,
  entry: string,
  answer: KeptAnswer | undefined,
  wantedKeys = defaultRememberedKeys,
  movesKeys = false,
): FinishedKeys {
  const { keys: earlier = '', answers: kept = [] } = finished ?? {};
  const limit =
    movesKeys && find(earlier, failedMark) === undefined
      ? keysBeforeMove
      : Math.max(
          defaultRememberedKeys,
          earlier.length / entryLength,
          Math.min(wantedKeys, maxRememberedKeys),
        );
  const keys = (earlier + entry).slice(-limit * entryLength);
  const answers = kept.filter(([name]) => find(keys, name) !== undefined);
  if (answer !== undefined && sizeBytesOf(answer) <= maxKeptAnswerBytes) {
    answers.push(answer);
    let totalBytes = sizeBytesOf(answers);
    while (answers.length > 1 && totalBytes > limit * answerBytesPerKey)
      totalBytes -= sizeBytesOf(answers.shift()) + 1;
  }
  return answers.length === 0 ? { keys } : { keys, answers };
}

/** What it takes beyond the default number of keys, which fit into a message beside the largest state. */
export function extraBytesOf({ keys, answers }: FinishedKeys): number {
  const keyBytes = Math.max(0, keys.length - defaultRememberedKeys * entryLength);
  return keyBytes + (answers === undefined ? 0 : sizeBytesOf(answers));
}

/** Forgets the answers, and as many of the oldest keys as it takes. */
export function shrunk({ keys }: FinishedKeys, maxExtraBytes: number): FinishedKeys {
  const count = defaultRememberedKeys + Math.max(0, Math.floor(maxExtraBytes / entryLength));
  return { keys: keys.slice(-count * entryLength) };
}

function find(keys: string, prefix: string): string | undefined {
  for (let at = keys.length - entryLength; at >= 0; at -= entryLength)
    if (keys.startsWith(prefix, at)) return keys.slice(at, at + entryLength);
  return undefined;
}

function sizeBytesOf(value: unknown): number {
  return encodeUtf8(JSON.stringify(value)).length;
}
