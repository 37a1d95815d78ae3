// Calls as each release has them. The rows are frozen.
import { isDeepStrictEqual } from 'node:util';
import { jsonOf, losslessCodec } from '@rserpool/call-engine';
import { rulesOf, warnOnce, wrongArgument } from '@rserpool/pool/internal';
import type { SwitchOptions } from '@rserpool/pool/internal';
import { messageOf } from '../calls/call-error.ts';
import { strictRules } from '../calls/call-rules.ts';
import type { CallRules } from '../calls/call-rules.ts';
import { checkStateClass } from '../calls/server/state-class.ts';
import type { SessionClass } from '../calls/server/state-class.ts';
import { countOuterHooks, countOuterHooksByText } from './iterating-hooks.ts';
import { jsonCodec, receiveJson } from './json-values.ts';
import { secondArgumentByText, secondArgumentOf, theCall } from './second-parameter.ts';
import { isClass, privateFieldsOf, sourceOf } from './source-text.ts';
import { usesThis } from './source-tokens.ts';
import { StreamGuard, undefinedEnds } from './stream-end.ts';
import { isTaken, mayMeanOption } from './taken-names.ts';

export function callRulesOf(options: SwitchOptions): CallRules {
  return rulesOf({ '0.1': release01, '0.2': release02, '0.3': release03 }, options);
}

/** What 0.4.0 has added to the Call. Later members exist only under `strict`. */
const stepMembers = ['step', 'stream'] as const;

const release03: CallRules = {
  ...strictRules,
  codec: losslessCodec,
  isClass,
  styleOf: (method, mayPace) => ({
    kind: 'change',
    secondArgument: secondArgumentOf(method),
    isPaced: mayPace && usesThis(method),
  }),
  callMembers: (method, hooks) => stepMembers.filter((name) => !isTaken(name, method, hooks)),
  hasAmbiguousOption: (method, hooks) => stepMembers.some((name) => mayMeanOption(name, method, hooks)),
  countOuterHooks,
  newGuard: () => new StreamGuard(),
  resumesByHand: true,
  undoesTimedOutStreams: false,
  methodHint: '',
};

const release02: CallRules = {
  ...release03,
  // So nothing leaves the process that 0.2.0 would read in another way, and an upgrade can be rolled back.
  maxVersion: 2,
  styleOf: (method, mayPace) => ({
    kind: 'change',
    secondArgument: secondArgumentByText(method),
    isPaced: mayPace && /\b(?:this|super)\b/.test(sourceOf(method)),
  }),
  countOuterHooks: countOuterHooksByText,
  newGuard: () => undefinedEnds,
  hidesCode: () => false,
  trustsReruns: true,
  heedsSecondSignal: false,
};

const release01: CallRules = {
  ...release03,
  codec: jsonCodec,
  receive: receiveJson,
  checkClass,
  styleOf: (method) => ({
    kind:
      Object.prototype.toString.call(method) === '[object AsyncGeneratorFunction]' ? 'snapshot' : 'exclusive',
    secondArgument: theCall,
    isPaced: false,
  }),
  countOuterHooks: () => 0,
  waitsForHandlers: true,
  // A Date or an instance that a handler stores keeps its class until the session moves, and programs rely on that.
  holdsIdleSessions: true,
  queuesHookedCalls: false, // or a stream would wait for the calls before it
};

/** Defaults must be JSON. What only 0.2 refuses, such as a dependency under a symbol, gets a warning. */
function checkClass(Session: SessionClass, maxStateBytes?: number): ReadonlySet<PropertyKey> | undefined {
  let outside;
  try {
    outside = checkStateClass(Session, maxStateBytes);
  } catch (thrown) {
    if (privateFieldsOf(Session).length > 0) throw thrown;
    warnOnce(messageOf(thrown), 'Warning');
  }
  for (const [name, value] of Object.entries(new Session())) {
    if (value === undefined || outside?.has(name) === true || isJson(value)) continue;
    throw wrongArgument(
      `with compatibility '0.1': class ${Session.name}, field '${name}'`,
      'data that JSON can express',
      value,
    );
  }
  return outside;
}

function isJson(value: unknown): boolean {
  try {
    return isDeepStrictEqual(value, JSON.parse(jsonOf(value) ?? 'null'));
  } catch {
    return false; // a BigInt, or a circular reference
  }
}
