// A session's sealed state has its newest keys. Older ones move into its entry, and from there into entries of their own
// (docs/reference/formats/named-sessions.md).
import { encodeUtf8 } from '@rserpool/pool-engine/internal';
import type { CallOrder } from '../client/call-order.ts';
import { firstCallOf, keyEntryOf, movedForm, movedNameLength } from '../server/finished-keys.ts';
import type { FirstCall } from '../server/finished-keys.ts';
import { bytesOf, sortedForm } from '../values.ts';
import type { HolderParts, StorePort } from './holder-parts.ts';
import { encodeSideEntry, parseEntry } from './session-entry.ts';
import type { SessionEntry } from './session-entry.ts';
import { forEachItem, unlessFailed } from './store-operations.ts';
import type { OnResult } from './store-operations.ts';

/** A change moves this many keys out of the entry, once that has so many. */
export const keysMovedAtOnce = 16;

/** What servers know a call's key by. */
export interface CallKey {
  /** Goes into its idempotency keys. */
  readonly key: string;
  /** What the session remembers of it. */
  readonly entry: string;
  /** The same for the other kind of client. Defined if the caller has chosen the key. */
  readonly otherEntry: string | undefined;
}

/** A page's key gives other idempotency keys than a Node client's, and those never change. So a session knows each key in two forms. */
export function callKeyOf({ digest }: HolderParts, order: CallOrder): CallKey | undefined {
  const { key: given, method, input, isKeyChosen, page } = order;
  if (given === undefined) return undefined;
  const inputDigest = digest(bytesOf(sortedForm(input)));
  const entryOf = (key: string): string => keyEntryOf(digest, key, method, () => inputDigest);
  if (isKeyChosen !== true) return { key: given, entry: entryOf(given), otherEntry: undefined };
  const [pool, chosen] = JSON.parse(given) as [string, string];
  const ofPage = JSON.stringify([pool, `owner/${digest(encodeUtf8(chosen))}`]);
  const [key, other] = page === undefined ? [given, ofPage] : [ofPage, given];
  return { key, entry: entryOf(key), otherEntry: entryOf(other) };
}

/** @param onEnd gets what became of the first call with this key, if that is no longer in the state. It may be called at once. */
export function findMovedKey(
  { gate: { store }, digest }: HolderParts,
  session: SessionEntry,
  { entry, otherEntry }: CallKey,
  onEnd: OnResult<FirstCall | undefined>,
): void {
  const find = (own: string, onResult: OnResult<FirstCall | undefined>): void => {
    const name = own.slice(0, movedNameLength);
    const onFound = (found: string | undefined): void =>
      onResult({ value: found === undefined ? found : firstCallOf(own, found) });
    const listed = session.keys?.find((key) => key.startsWith(name));
    if (listed !== undefined || session.hasKeyEntries !== true) return onFound(listed);
    store.get(
      nameOfKeyEntry(session, own),
      unlessFailed(onResult, (found) => onFound(found && String(parseEntry(found.value)?.['key']))),
    );
  };
  forEachItem(
    (otherEntry === undefined ? [entry] : [entry, otherEntry]).map((each) => movedForm(digest, each)),
    find,
    unlessFailed(onEnd, (found) => onEnd({ value: found.find((first) => first !== undefined) })),
  );
}

/** Gives each key an entry of its own. One that has it already keeps it. */
export function writeKeyEntries(
  store: StorePort,
  session: SessionEntry,
  keys: readonly string[],
  onEnd: OnResult<unknown>,
): void {
  const write = (key: string, onResult: OnResult<boolean>): void =>
    store.set(
      nameOfKeyEntry(session, key),
      { tag: session.id ?? '', value: encodeSideEntry({ key }) },
      '',
      onResult,
    );
  forEachItem(keys, write, onEnd);
}

function nameOfKeyEntry({ id = '' }: SessionEntry, key: string): string {
  return `#key/${id}/${key.slice(0, movedNameLength)}`;
}
