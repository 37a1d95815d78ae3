import { encodeValue, losslessCodec } from '@rserpool/call-engine';
import type { EncodedValue, ValueCodec } from '@rserpool/call-engine';
import type { CallError } from './call-error.ts';
import type { CallOptions } from './client/call-options.ts';
import { checkCallOptions } from './client/call-options.ts';
import type { CallMember } from './server/call-members.ts';
import type { RunStyle } from './server/handler-run.ts';
import { refusingEnds } from './hooks.ts';
import type { HookGuard, ServerHook } from './hooks.ts';
import { wouldMislead } from './server/inner-errors.ts';
import type { Method } from './server/served-methods.ts';
import { checkStateClass } from './server/state-class.ts';
import type { SessionClass } from './server/state-class.ts';
import { releasedStepRules } from './server/steps/step-rules.ts';
import type { StepRules } from './server/steps/step-rules.ts';

/** What calls mean where releases and entry points differ. */
export interface CallRules {
  /** The newest version of the format that is spoken, which decides keys and tokens. Undefined for the newest there is. */
  readonly maxVersion: number | undefined;
  readonly codec: ValueCodec;
  /** Encodes a chunk of an upload. */
  readonly encodePart: ValueCodec['encode'];
  /** Whether an upload may have another reader, before or beside this one, and may therefore lack data. On a server, that is a second loop. */
  readonly allowsUploadReuse: boolean;
  /** Whether a loop over the answer of a call that is no stream gets its result as the only item. */
  readonly allowsIteratingResults: boolean;
  /** Why the caller must not get a handler's error with this data, if that is so. Otherwise data that cannot be sent is left out. */
  readonly rejectionOfErrorData: (data: unknown) => string | undefined;
  /** Why the built-in `save` cannot take this input, if that is so. Only the server's answer shows that a call of `save` is the built-in one. */
  readonly rejectionOfSave: (input: EncodedValue) => string | undefined;
  /** @returns a copy @throws RSerPoolError invalid-argument */
  readonly checkCallOptions: (method: string, options: CallOptions | null | undefined) => CallOptions;
  /** What the application gets for an input, a result, an item or the data of an error. @throws TransportError to refuse it */
  readonly receive: (value: unknown, name: string) => unknown;
  /** @returns the properties of its instances that are no part of the state @throws RSerPoolError invalid-argument */
  readonly checkClass: (
    Session: SessionClass,
    maxStateBytes?: number,
  ) => ReadonlySet<PropertyKey> | undefined;
  /** @param mayPace the method belongs to a class, and is not named in `readAhead` */
  readonly styleOf: (method: Method, mayPace: boolean) => RunStyle;
  /** For how many hooks, from the outermost, `next` ends with a stream. The others get the stream itself. */
  readonly countOuterHooks: (hooks: readonly ServerHook[]) => number;
  /** Makes what stands between those outer hooks of one server and the ends of its streams. */
  readonly newGuard: () => HookGuard;
  /** Whether the caller gets 'failed' in place of this error of an inner call. */
  readonly hidesCode: (error: CallError, hasState: boolean) => boolean;
  /** A stream that runs again may commit any state, and counts its equal inner calls from 1 again. */
  readonly trustsReruns: boolean;
  /** A handler may make checkpoints, and leave out items although it has effects. */
  readonly resumesByHand: boolean;
  /** Which of the members that not every Call has exist for this method. */
  readonly callMembers: (method: Method, hooks: readonly ServerHook[]) => readonly CallMember[];
  /** Whether the method may mistake one of those members for an option of its own. */
  readonly hasAmbiguousOption: (method: Method, hooks: readonly ServerHook[]) => boolean;
  readonly isClass: (handlers: unknown) => handlers is SessionClass;
  /** A stream that times out commits nothing, also before its first step. */
  readonly undoesTimedOutStreams: boolean;
  /** A signal that comes again during a drain can end the process. */
  readonly heedsSecondSignal: boolean;
  /** A handler may take any time after its signal has fired. */
  readonly waitsForHandlers: boolean;
  /** A session stays at its server until it is closed. */
  readonly holdsIdleSessions: boolean;
  /** A client with hooks sends the calls of a session one at a time. */
  readonly queuesHookedCalls: boolean;
  /** Follows the message that a method is unknown. */
  readonly methodHint: string;
  /** Whether a client's session may call a served object, which it then shares with all other sessions. */
  readonly allowsSessionsOfObjects: boolean;
  /** Whether a server that no other host can reach may work without a state key. */
  readonly allowsKeylessLoopback: boolean;
  readonly steps: StepRules;
}

/** The option `strict`. The releases' own meanings differ from it as `compatibility/call-table.ts` says, and `rserpool/rpc` as `rpc/rules.ts` says. */
export const strictRules: CallRules = {
  maxVersion: undefined,
  codec: { ...losslessCodec, isLazy: true },
  encodePart: encodeValue,
  allowsUploadReuse: true,
  allowsIteratingResults: true,
  rejectionOfErrorData: () => undefined,
  rejectionOfSave: () => undefined,
  checkCallOptions,
  receive: (value) => value,
  isClass: (handlers): handlers is SessionClass => typeof handlers === 'function',
  checkClass: checkStateClass,
  styleOf: (_, mayPace) => ({
    kind: 'change', // whether a call is a stream shows only when its handler has returned
    secondArgument: (call) => call,
    // Ahead of its reader, a stream would miss the reader's calls, and change the state for items that nobody takes.
    isPaced: mayPace,
  }),
  callMembers: () => ['step', 'stream'],
  hasAmbiguousOption: () => false,
  countOuterHooks: (hooks) => hooks.length,
  newGuard: () => refusingEnds,
  hidesCode: wouldMislead,
  resumesByHand: false,
  trustsReruns: false,
  undoesTimedOutStreams: true,
  heedsSecondSignal: true,
  waitsForHandlers: false,
  holdsIdleSessions: false,
  queuesHookedCalls: true,
  methodHint: " in the server's option 'methods'",
  allowsSessionsOfObjects: true,
  allowsKeylessLoopback: true,
  steps: releasedStepRules,
};
