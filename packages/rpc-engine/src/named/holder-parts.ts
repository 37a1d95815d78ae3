// What the holder of named sessions gets from outside.
import type { CallClient } from '../client/call-client.ts';
import type { Digest } from '../server/server-options.ts';
import type { StoreGate } from './store-gate.ts';
import type { WriteQueues } from './write-queues.ts';

export interface StoredValue {
  /** Differs for each write. */
  readonly tag: string;
  readonly value: string;
  /** In a write: it is a session with an open call. */
  readonly isUnfinished?: boolean;
}

/** @param isPermanent trying again is of no use */
export type StoreResult<Value> =
  { readonly value: Value } | { readonly error: string; readonly isPermanent?: boolean };

/** The application's store. An operation calls back at most once, and never inside the call. A write that fails may have taken effect. */
export interface StorePort {
  get(name: string, onEnd: (result: StoreResult<StoredValue | undefined>) => void): void;
  /** Writes if the stored tag is `expectedTag`, where '' stands for no entry. The result says whether it has written. */
  set(
    name: string,
    stored: StoredValue,
    expectedTag: string,
    onEnd: (result: StoreResult<boolean>) => void,
  ): void;
  /** Afterwards, `get` finds no such entry, and no write with one of its tags succeeds. */
  remove(name: string, onEnd: (result: StoreResult<unknown>) => void): void;
}

export interface ClosableCall {
  close(onEnd: () => void): void;
}

export interface HolderParts {
  readonly client: CallClient;
  readonly gate: StoreGate;
  readonly writers: WriteQueues;
  /** The same as the servers'. */
  readonly digest: Digest;
  /** The pool's name, which is part of each entry's name. */
  readonly pool: string;
  /** The methods whose calls a page may see, and may abandon. Without it, a page may do neither. */
  readonly pageMethods?: { readonly listed: ReadonlySet<string>; readonly abandonable: ReadonlySet<string> };
  /** Milliseconds since 1970. */
  readonly wallClockMs: () => number;
  /** The calls that have not ended. They add and remove themselves, so that their holder can close them. */
  readonly calls: Set<ClosableCall>;
}
