import type { Host } from '@rserpool/pool-engine';
import type { CallFailure } from '../call-failures.ts';
import type { CallMeta, CallStatus, Departure } from '../call-messages.ts';
import type { HeldBudget } from '../held-budget.ts';
import type { FinishingMode, StartedStep } from '../named/named-protocol.ts';
import type { CallEnding } from './call-ending.ts';
import type { Journal } from './journal.ts';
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
  /** It belongs to a named session, whose holder may run it again on another state until its first step. */
  readonly isNamed: boolean;
  /** Its holder only asks for permission, so the service need not have the method. Hooks and `owner` run, and then `checkKey`. */
  readonly isCheck: boolean;
  /** Defined if its holder finishes it unasked. */
  readonly finishing: FinishingMode | undefined;
  /** The application has set the timeout. */
  readonly isDeadlineFirm: boolean;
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
  /** The property of the input that comes by {@link RunningCall.onPart}; empty for the input itself. */
  readonly upload: string | undefined;
  /** Items that this run may leave out. */
  readonly received: number;
  /** If false, a stream waits for {@link RunningCall.onCredit} before it runs to its first item. */
  readonly mayBegin: boolean;
  readonly host: Host;
  /** It has changed the state. */
  readonly hasEffects: boolean;
  /** Defined from its first step on, and from its start if it continues an earlier run or try. */
  readonly journal: Journal | undefined;
  /** Its handler has returned a stream. */
  readonly isStream: boolean;
  /** Defined once its reader has left. */
  readonly departure: Departure | undefined;
  /** Says whose call it is, if the service has owners. @returns false if the state or the journal is another's */
  claim(owner: string | undefined): boolean;
  /** Asked after {@link claim}. @returns why the handler must not run: the session has finished a call with this key */
  checkKey(): CallFailure | undefined;
  /** Tells the listener, which must not throw, the outcome that the metrics count. Every call gets one, at the latest when it ends. */
  onOutcome(listener: (outcome: CallEnding) => void): void;
  /** Has its named session deleted if this run succeeds. */
  deleteSession(): void;
  /** Begins the journal. If the call can have none, it fails. */
  beginJournal(): void;
  /**
   * A step's function starts, whose duration may show an overload.
   * @param timeoutMs that of the step @returns to be called when the function has ended
   */
  onStep(timeoutMs: number | undefined): ((hasThrown: boolean) => void) | undefined;
  sendStatus(status: CallStatus): void;
  /** Says, before the first item, that this run leaves out those. Otherwise it must yield them again. */
  continues(continuation?: Continuation): void;
  /** The stream follows a log, so it may have no first item for long. */
  onMayBeQuiet(): void;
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
  /** The handler has taken this many parts of an upload, and wants more. */
  pull(taken: number): void;
  /** Forgets what has been done to the state and the input. @returns the state as it was */
  restart(runsAgain: boolean): object;
  done(result: unknown): void;
  /** @param obeysSignal the handler has only stopped because its signal was aborted */
  fail(failure: CallFailure, obeysSignal?: boolean): void;
}

/** What a running handler is told. */
export interface RunningCall {
  /** The caller has cancelled the call, or is gone. What the handler returns decides whether it was done. @param hasMoved it goes on elsewhere */
  onCancel(hasMoved?: boolean): void;
  /** The caller has stopped a call with steps, and waits to hear how that ends. */
  onDeparture?(): void;
  /** The call is over. @returns true if the handler still works, and calls back when it has ended */
  outlives?(onEnd: () => void): boolean;
  /** There is credit for more items. */
  onCredit(): void;
  /** The next part of an upload, or its end. */
  onPart?(part: IteratorResult<unknown, unknown>): void;
}

/** What a server does. All its sessions share it. */
export interface CallService {
  hasMethod(method: string): boolean;
  /** The names of its methods, as clients are told. */
  readonly methods?: readonly string[];
  /** It has a method 'save' that is not among those. */
  readonly hidesSave?: boolean | undefined;
  /** Makes the state of a new session. Undefined for a service without state. */
  readonly newState: (() => object) | undefined;
  /** Brings a stored state up to date, in place. `stored` has all its fields, also those that now name a getter or a method. */
  readonly migrate?: ((state: object, stored: object) => void) | undefined;
  /** Properties of what it makes that are no part of the state. */
  readonly outsideState?: ReadonlySet<PropertyKey> | undefined;
  /** Default: `maxValueBytes`, which is also the most. */
  readonly maxStateBytes?: number | undefined;
  /** Counts its states and journals. Several services can share one. Default: no limit. */
  readonly budget?: HeldBudget | undefined;
  /** Methods without a state that rather fail than run again on another server. */
  readonly once: ReadonlySet<string>;
  /** Writes results of plain data faster than JSON. Default: none are packed. */
  readonly packer?: ResultPacker | undefined;
  /** It names the owner of each call before the handler runs. */
  readonly hasOwners?: boolean;
  /** What a caller may read of an exception of the application. Default: nothing. */
  shownMessage?(thrown: unknown): string;
  /** Reads the steps of a journal. */
  stepsOf?(journal: Journal, callKey: string): StartedStep[];
  run(call: ServedCall, state: object): RunningCall;
}
