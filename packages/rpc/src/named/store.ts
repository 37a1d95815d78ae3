// The application's store of named sessions, and the engine's access to it.
import type { CallClient, HolderParts, StoredValue, StorePort, StoreResult } from '@rserpool/rpc-engine';
import { StoreGate, WriteQueues } from '@rserpool/rpc-engine';
import { check, heapSize } from '@rserpool/pool/internal';
import type { Check } from '@rserpool/pool/internal';
import { messageOf } from '@rserpool/runtime';
import { digest } from '../server/state-keys.ts';

/** What a {@link Store} keeps under a name. Both are ASCII text. */
export interface StoreEntry {
  /** Up to 16 characters that differ for each write. */
  readonly tag: string;
  /** A session or a part of one, whose data is encrypted. Keep it as text. */
  readonly value: string;
}

/** Keeps named sessions in the application's database. docs/rpc/named-sessions.md has recipes for PostgreSQL and Redis. */
export interface Store {
  /** Reads the last entry that was written, or undefined if there is none. It must not read from a cache or a replica. */
  get(name: string): Promise<StoreEntry | null | undefined>;
  /**
   * Compare-and-set: writes the entry only if the stored one has `expectedTag`, in one atomic operation.
   * @param expectedTag is '' if there must be no entry yet
   * @param facts is always given. `isUnfinished` is true if the entry is a session with an unfinished call. Store it for `listUnfinished`.
   * @returns whether it has written. If that is unknown, it must throw.
   */
  set(
    name: string,
    entry: StoreEntry,
    expectedTag: string,
    facts?: { readonly isUnfinished: boolean },
  ): Promise<boolean>;
  /** Removes a part of a journal once its call has ended. Without this method, an entry without data stays in its place. */
  delete?(name: string): Promise<unknown>;
  /** Lists the names that begin with `prefix`, and whose last write had `isUnfinished`. Only `sweep` needs it. */
  listUnfinished?(prefix: string): Promise<readonly string[]>;
}

export const storeCheck: Check = check("an object with the methods 'get' and 'set'", (value) => {
  const { get, set } = Object(value) as Record<string, unknown>;
  return typeof get === 'function' && typeof set === 'function';
});

/** A database would change or reject the other characters. */
export function isSessionId(value: unknown): value is string {
  return typeof value === 'string' && value.length <= 400 && /^[^\p{Cc}\p{Cs}]{1,200}$/u.test(value);
}

export const sessionIdCheck: Check = check(
  'a string of 1 to 200 characters, without control characters',
  isSessionId,
);

/** Of the heap. An entry is in memory several times while its call runs. */
const entriesHeapShare = 1 / 8;
/** Stands for a removed entry in a store without `delete`. */
const removedEntry: StoreEntry = { tag: 'removed', value: '{"version":2,"isRemoved":true}' };

export function holderPartsOf(client: CallClient, pool: string, store: Store): HolderParts {
  const maxBytes = entriesHeapShare * heapSize().oldGenerationBytes;
  const gate = new StoreGate(portOf(store), client.options.host, maxBytes);
  return {
    client,
    pool,
    gate,
    writers: new WriteQueues(),
    digest,
    wallClockMs: () => Date.now(),
    calls: new Set(),
  };
}

function portOf(store: Store): StorePort {
  return {
    get: (name, onEnd) => void resultOf(() => store.get(name), readEntry).then(onEnd),
    set: (name, { tag, value, isUnfinished = false }, expectedTag, onEnd) =>
      void resultOf(() => store.set(name, { tag, value }, expectedTag, { isUnfinished }), readIsWritten).then(
        onEnd,
      ),
    remove: (name, onEnd) =>
      void resultOf(
        () => remove(store, name),
        (value) => ({ value }),
      ).then(onEnd),
  };
}

async function remove(store: Store, name: string): Promise<unknown> {
  if (store.delete !== undefined) return store.delete(name);
  const { tag } = (await store.get(name)) ?? removedEntry;
  return tag === removedEntry.tag || store.set(name, { ...removedEntry }, tag, { isUnfinished: false });
}

async function resultOf<Value>(
  operate: () => unknown,
  read: (result: unknown) => StoreResult<Value>,
): Promise<StoreResult<Value>> {
  try {
    return read(await operate());
  } catch (thrown) {
    // Node's error for a refused connection to several addresses has no message.
    const cause: unknown =
      thrown instanceof AggregateError && thrown.message === '' ? thrown.errors[0] : thrown;
    return { error: messageOf(cause) };
  }
}

function readEntry(result: unknown): StoreResult<StoredValue | undefined> {
  if (result === undefined || result === null) return { value: undefined };
  const { tag, value } = result as Record<string, unknown>;
  if (value === removedEntry.value) return { value: undefined };
  if (typeof tag === 'string' && tag !== '' && typeof value === 'string') return { value: { tag, value } };
  return {
    error: "'get' must return undefined, or the strings 'tag' and 'value' that 'set' was given",
    isPermanent: true,
  };
}

function readIsWritten(result: unknown): StoreResult<boolean> {
  if (typeof result === 'boolean') return { value: result };
  return { error: "'set' must be a compare-and-set that returns true or false", isPermanent: true };
}
