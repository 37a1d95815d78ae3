import { losslessCodec } from '@rserpool/core';
import type { ValueCodec } from '@rserpool/core';
import type { RunStyle } from './handler-run.ts';
import { nested } from './hooks.ts';
import type { ServerHook } from './hooks.ts';
import { sourceOf, takesCall } from './served-methods.ts';
import type { Method } from './served-methods.ts';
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
  readonly styleOf: (method: Method, hooks: readonly ServerHook[], mayPace: boolean) => RunStyle;
  /** A handler may take any time after its signal has fired. */
  readonly waitsForHandlers: boolean;
  /** A session stays at its server until it is closed. */
  readonly holdsIdleSessions: boolean;
}

export const currentRules: CallRules = {
  codec: losslessCodec,
  receive: (value) => value,
  checkClass: checkStateClass,
  styleOf: (method, hooks, mayPace) => ({
    kind: 'change', // whether a call is a stream shows only when its handler has returned
    takesCall: takesCall(method),
    // Ahead of its reader, a stream would miss the reader's calls, and change the state for items that nobody takes.
    isPaced: mayPace && /\b(?:this|super)\b/.test(sourceOf(method)),
    ...hooksOf(hooks),
  }),
  waitsForHandlers: false,
  holdsIdleSessions: false,
};

/** A hook that iterates, to filter items for example, needs the stream itself. Others wait for its end, like that of any call. */
function hooksOf(hooks: readonly ServerHook[]): Pick<RunStyle, 'outerHook' | 'innerHook'> {
  const iterates = /asyncItera|for await|\byield\b|\bis\w*(?:stream|iterable|generator)/i;
  const first = hooks.findIndex((hook) => iterates.test(sourceOf(hook)));
  const outer = first < 0 ? hooks : hooks.slice(0, first);
  return {
    outerHook: outer.length > 0 ? nested(outer) : undefined,
    innerHook: first < 0 ? undefined : nested(hooks.slice(first)),
  };
}
