import type { Host } from '@rserpool/core';
import type { CallFailure } from '../call-failures.ts';
import type { CallMeta, CallStatus, Departure } from '../call-messages.ts';
import type { ValueCodec } from '../value-codec.ts';
import type { Journal } from './journal.ts';
import type { KeyScheme } from './key-scheme.ts';
import type { ResultPacker } from './result-packer.ts';
import type { Continuation } from './stream-position.ts';

/** A call that a handler is running. It ends by `done` or `fail`, perhaps inside {@link CallService.run}. */
export interface ServedCall {
  readonly method: string;
  readonly input: unknown;
  readonly meta: CallMeta;
  /** More than 1: another server got the call too, and may have run it. */
  readonly attempt: number;
  /** Stays the same when the call runs again. Another input has another key. */
  readonly key: string;
  readonly keyScheme: KeyScheme;
  /** Whether the caller has made it on a session. */
  readonly hasSession: boolean;
  /** Whether its caller can repeat it with the same idempotency key: it belongs to a session, or has got a key from its caller or parent. */
  readonly isResumable: boolean;
  /** What the transport has proven of the caller. */
  readonly identity: string | undefined;
  /** Until the caller gives up; may be Infinity. */
  readonly remainingMs: number;
  /** The time that the caller had left when it sent the call; may be Infinity. */
  readonly timeoutMs: number;
  /** The caller has given up, and its timeout was the likely reason. */
  readonly hasTimedOut: boolean;
  /** The property of the input that comes by {@link RunningCall.onPart}; empty for the input itself. */
  readonly upload: string | undefined;
  /** Items that this run may leave out. With a checkpoint it has to. */
  readonly received: number;
  /** If false, a stream waits for {@link RunningCall.onCredit} before it runs to its first item. */
  readonly mayBegin: boolean;
  readonly host: Host;
  /** It has changed the state, or made an inner call that is not known to be a read. */
  readonly hasEffects: boolean;
  /** Defined from its first step on, and from its start if it continues an earlier run or try. */
  readonly journal: Journal | undefined;
  /** Defined once its reader has left. */
  readonly departure: Departure | undefined;
  /** Says whose call it is, if the service has owners. @returns false if the state or the journal is another's */
  claim(owner: string | undefined): boolean;
  /** Begins the journal. If the call can have none, it fails. */
  beginJournal(): void;
  sendStatus(status: CallStatus): void;
  /** Says, before the first item, that this run leaves out those. Otherwise it must yield them again. */
  continues(continuation?: Continuation): void;
  /**
   * The call is a stream, so others need not wait for it.
   * @param isPaced there is credit for an item only when the application asks for it
   * @returns false if the call has ended, for example for lack of room
   */
  beginStream(isPaced: boolean): boolean;
  /**
   * @param flushesLater the caller flushes the journal before the handler waits for anything, so the item may leave only then
   * @returns false if the handler has to wait for {@link RunningCall.onCredit} before it goes on; this item is sent anyway
   * @throws TransportError for an item that cannot travel
   */
  item(value: unknown, flushesLater?: boolean): boolean;
  /** Commits the state so far, with the number of items. A later run begins there. @param onEnd may be called inside this call */
  checkpoint(onEnd: (end: CheckpointEnd) => void): void;
  /**
   * What the key of a call to another service is made of. It does not count as an effect by itself.
   * @param digest tells that call from others
   */
  innerKey(digest: string): { readonly key: string; readonly place: string };
  /** Such a call gets a key that a server of version 2 would not give it. */
  onNewerKey(): void;
  /** Counts the calls to other services that are not known to be reads. */
  countInnerEffects(calls: number): void;
  /** The handler has taken this many parts of an upload, and wants more. */
  pull(taken: number): void;
  /** Forgets what has been done to the state and the input. @returns the state as it was */
  restart(runsAgain: boolean): object;
  done(result: unknown): void;
  /** @param obeysSignal the handler has only stopped because its signal was aborted */
  fail(failure: CallFailure, obeysSignal?: boolean): void;
}

/** `held`: the client has the checkpoint. `unsupported`: its version has none, so nothing was committed. `over`: the call has ended. */
export type CheckpointEnd = 'held' | 'unsupported' | 'over';

/** What a running handler is told. */
export interface RunningCall {
  /** The caller has cancelled the call, or is gone. What the handler returns decides whether it was done. @param hasMoved it goes on elsewhere */
  onCancel(hasMoved?: boolean): void;
  /** The reader has left a stream with steps, which goes on to its end. */
  onDeparture?(): void;
  /** The call is over. @returns true if the handler still works, and calls back when it has ended */
  outlives?(onEnd: () => void): boolean;
  /** There is credit for more items. */
  onCredit(): void;
  /** The next part of an upload, or its end. */
  onPart?(part: IteratorResult<unknown, unknown>): void;
}

/**
 * How a call shares the state with the other calls of its session.
 *
 * - `change`: later calls wait until it ends, or begins to stream as a transaction.
 * - `read`: it is such a stream from its start.
 * - `exclusive`: later calls wait until it ends, also if it streams.
 * - `snapshot`: it runs beside the others, on a copy of the last committed state. Its changes are dropped.
 */
export type CallKind = 'change' | 'read' | 'exclusive' | 'snapshot';

/** What a server does. All its sessions share it. */
export interface CallService {
  /** How calls of a method run; undefined if there is no such method. */
  kindOf(method: string): CallKind | undefined;
  /** Their names, as clients are told. */
  readonly methods?: readonly string[];
  /** It has a method 'save' that is not among those. */
  readonly hidesSave?: boolean | undefined;
  /** Follows the message for a method that it lacks. */
  readonly methodHint?: string;
  /** Makes the state of a new session. Undefined for a service without state. */
  readonly newState: (() => object) | undefined;
  /** Brings a stored state up to date, in place. `stored` has all its fields, also those that now name a getter or a method. */
  readonly migrate?: ((state: object, stored: object) => void) | undefined;
  /** Properties of what it makes that are no part of the state. */
  readonly outsideState?: ReadonlySet<PropertyKey> | undefined;
  /** Default: what fits into a message of ASAP. */
  readonly maxStateBytes?: number | undefined;
  /** Methods without a state that rather fail than run again on another server. */
  readonly once: ReadonlySet<string>;
  /** Writes results, items, errors and states. Default: `losslessCodec`. */
  readonly codec?: ValueCodec;
  /** Writes results of plain data faster than the codec. Default: none are packed. */
  readonly packer?: ResultPacker | undefined;
  /** A handler may take any time after its call was cancelled. Default: it is abandoned after a grace period. */
  readonly waitsForHandlers?: boolean;
  /** A stream that runs again may commit any state, and its inner calls have no places. Default: it is checked. */
  readonly trustsReruns?: boolean;
  /** A stream that times out commits nothing, so that it can be repeated. Default: it commits as if its reader had left. */
  readonly undoesTimedOutStreams?: boolean;
  /** It names the owner of each call before the handler runs. */
  readonly hasOwners?: boolean;
  run(call: ServedCall, state: object): RunningCall;
}
