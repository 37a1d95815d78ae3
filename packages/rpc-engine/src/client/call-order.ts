// What an application and the client's engine tell each other of a call.
import type { FailoverReason, SessionElement } from '@rserpool/pool-engine';
import type { ExecutionContext, LossCounts } from '@rserpool/pool-engine/internal';
import type { CallFailure } from '../call-failures.ts';
import type { CallMeta, PageRouting, StepStatus } from '../call-messages.ts';
import type { NamedHead, Verdict } from '../named/named-protocol.ts';
import type { EncodedValue } from '../values.ts';

/** What is to be called. */
export interface CallOrder {
  readonly method: string;
  /** Saves the session instead, also if the service has a method 'save'. */
  readonly isSave?: boolean | undefined;
  /** The method is one of the service, also if its name is 'save'. */
  readonly isByName?: boolean | undefined;
  readonly input?: EncodedValue;
  readonly meta?: CallMeta | undefined;
  /** Calls with the same key, method and input have the same key at their servers. */
  readonly key?: string | undefined;
  /** `key` has the caller's option of that name, and is not derived from a parent. */
  readonly isKeyChosen?: boolean | undefined;
  /** A step makes the call, although `key` is not the step's. */
  readonly hasParent?: boolean | undefined;
  /** How many finished keys the session is to remember, for a holder that has room for more than the default. */
  readonly rememberedKeys?: number | undefined;
  /** On the host's clock. It only informs the server: the application cancels the call. */
  readonly deadlineMs?: number;
  /** The application has set the deadline, so it also holds for a stream. */
  readonly isDeadlineExplicit?: boolean;
  /** The application has given a signal, so it may have much less time than the deadline says. */
  readonly hasSignal?: boolean;
  /** The call fails when this many servers are lost during it, as `PoisonRule` counts. Default: the client's. */
  readonly maxDeliveryAttempts?: number | undefined;
  /** The property of the input that comes in parts; empty for the input itself. */
  readonly upload?: string | undefined;
  /** Defined if this client only relays the call. */
  readonly page?: PageOrder | undefined;
  /** Set by the holder of a named session. */
  readonly named?: NamedHead | undefined;
  /** For a retry: the earlier try counts as an attempt although it was reported as not done, so a `once` method does not run again. */
  readonly countsEarlierTry?: boolean | undefined;
}

/** What a web page has of its call. */
export interface PageOrder {
  readonly routing: PageRouting;
  /** Whether the page has lost an earlier run of the call. */
  readonly isInterrupted?: boolean | undefined;
  readonly position: CallPosition;
  /** The servers that its earlier runs have lost. */
  readonly losses?: LossCounts | undefined;
  /** The segments that it holds. With a state, they are also those of the saved session. */
  readonly journal: readonly Uint8Array[] | undefined;
  /** Its reader has left at that position, and the call has steps. */
  readonly hasLeft: boolean;
  /** The items after which it has left, if it has not read all of `position`. */
  readonly leftAfter?: number | undefined;
  /** Defined if the relay gives credit ahead of the reader, and steps wait for `confirmRead` instead: the items read so far. */
  readonly itemsRead?: number | undefined;
  /** `key` without what tells callers apart. */
  readonly ownerKey: string | undefined;
}

/** How far a call has come. With this, its key and the session's cookie, any client can continue it. */
export interface CallPosition {
  /** Servers that may have run it. */
  readonly attempts: number;
  /** The items that its reader has, and their checksum. */
  readonly items: number;
  readonly checksum?: string | undefined;
  /** The last that a server has said of it. */
  readonly resume?: string | undefined;
}

/** What became of a call. `isRead`: its server says that it has neither changed a state nor used its key. */
export type CallOutcome =
  | { readonly result: unknown; readonly isRead?: boolean }
  /** The session was saved, and can be continued from this cookie. */
  | { readonly saved: Uint8Array; readonly journal?: readonly Uint8Array[] | undefined }
  /** `done` is undefined if nobody knows. */
  | { readonly failure: CallFailure; readonly done: boolean | undefined; readonly isRead?: boolean };

/** A call goes to a server. */
export interface CallAttempt {
  /** 1 for the first server that gets the call. */
  readonly attempt: number;
  readonly element: SessionElement;
}

/** Callbacks of a call. They may be called inside the method that makes the call. */
export interface CallObserver {
  /** The caller's context. The call is sent in it, however long it was queued. That includes `onAttempt` and the client's `onFailover`. */
  readonly context?: ExecutionContext;
  /** A server is about to get the call. What this changes in the call's `meta` is sent along. */
  onAttempt?(attempt: CallAttempt): void;
  /** The server that had the call is lost. Unless the call ends now, the next one gets it. */
  onLost?(reason: FailoverReason): void;
  /** The call is a stream, whose first item has not come. */
  onStream?(): void;
  /** The next item of a stream. The application gives credit when it is through with it. */
  onItem?(value: unknown): void;
  /** The session's state has changed before the call's end, by the defaults of new fields. */
  onCommit?(): void;
  /** The call has steps, and its journal has begun or grown. If this cancels the call, no further step starts. */
  onJournal?(opens?: 'new' | 'held', fingerprints?: readonly string[]): void;
  /** The server or the quarantine begins or ends a wait during which the default timeout must not fire. */
  onTimeoutHold?(isHeld: boolean): void;
  /** What a Stop would meet has changed. */
  onStepStatus?(status: StepStatus | undefined): void;
  /** A step waits until the page confirms the journal so far. @param isIdle a new run would repeat no step or source */
  onAwaitsPage?(isIdle: boolean): void;
  /** A step waits for the running ones, because the page is not expected to confirm to this run. */
  onStepDelayed?(): void;
  /** A step, or the end of a stream with steps, waits for `confirmRead` of the items so far. */
  onAwaitsReader?(): void;
  /** A call of a named session waits for another one. */
  onWait?(): void;
  /** Comes before the end of a call in a named session that has passed the hooks and `owner`. */
  onVerdict?(verdict: Verdict, sealedAnswer: EncodedValue, movedKeys: readonly string[] | undefined): void;
  /** An upload has credit for more parts. */
  onPull?(): void;
  /** The last callback. */
  onEnd(outcome: CallOutcome): void;
}

/** What an application can do with its call, in any kind of session. One that cannot be a stream lacks the optional members. */
export interface CallHandle {
  /** What it waits for, unless that is a registrar or a connection. */
  readonly obstacle: string | undefined;
  readonly isCancelled?: boolean;
  /** It has steps that have begun, and have not come to their end. */
  readonly isUnfinished?: boolean;
  readonly isFinished?: boolean;
  expectStream?(): void;
  giveCredit?(taken: number): void;
  wouldDepart?(isStream: boolean): boolean;
  stop(asked: number | undefined, reason?: 'cancelled' | 'timeout'): void;
  cancel(asked?: undefined, reason?: 'cancelled' | 'timeout'): void;
}
