import { losslessCodec } from '@rserpool/core';
import type { ValueCodec } from '@rserpool/core';
import { countOuterHooks } from '../compatibility/iterating-hooks.ts';
import type { RunStyle } from './handler-run.ts';
import type { ServerHook } from './hooks.ts';
import { secondArgumentOf } from './second-parameter.ts';
import type { Method } from './served-methods.ts';
import { usesThis } from './source-tokens.ts';
import { checkStateClass } from './state-class.ts';
import type { SessionClass } from './state-class.ts';

/** What calls mean where releases differ. */
export interface CallRules {
  readonly codec: ValueCodec;
  /** What the application gets for an input, a result, an item or the data of an error. @throws TransportError to refuse it */
  readonly receive: (value: unknown, name: string) => unknown;
  /** @returns the properties of its instances that are no part of the state @throws RSerPoolError invalid-argument */
  readonly checkClass: (Session: SessionClass) => ReadonlySet<PropertyKey> | undefined;
  /** @param mayPace the method belongs to a class, and is not named in `readAhead` */
  readonly styleOf: (method: Method, mayPace: boolean) => RunStyle;
  /** For how many hooks, from the outermost, `next` ends with a stream. The others get the stream itself. */
  readonly countOuterHooks: (hooks: readonly ServerHook[]) => number;
  /** A handler may take any time after its signal has fired. */
  readonly waitsForHandlers: boolean;
  /** A session stays at its server until it is closed. */
  readonly holdsIdleSessions: boolean;
  /** A client with hooks sends the calls of a session one at a time. */
  readonly queuesHookedCalls: boolean;
}

export const currentRules: CallRules = {
  codec: losslessCodec,
  receive: (value) => value,
  checkClass: checkStateClass,
  styleOf: (method, mayPace) => ({
    kind: 'change', // whether a call is a stream shows only when its handler has returned
    secondArgument: secondArgumentOf(method),
    // Ahead of its reader, a stream would miss the reader's calls, and change the state for items that nobody takes.
    isPaced: mayPace && usesThis(method),
  }),
  countOuterHooks,
  waitsForHandlers: false,
  holdsIdleSessions: false,
  queuesHookedCalls: true,
};
