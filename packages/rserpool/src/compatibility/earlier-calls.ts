// Calls as 0.1 has them.
import { isDeepStrictEqual } from 'node:util';
import { jsonOf } from '@rserpool/core';
import { messageOf } from '../calls/call-error.ts';
import { currentRules } from '../calls/call-rules.ts';
import type { CallRules } from '../calls/call-rules.ts';
import { theCall } from '../calls/second-parameter.ts';
import { sourceOf } from '../calls/served-methods.ts';
import { checkStateClass, privateFieldsOf } from '../calls/state-class.ts';
import type { SessionClass } from '../calls/state-class.ts';
import { wrongArgument } from '../options/check-options.ts';
import { warnOnce } from './deprecations.ts';
import { jsonCodec, receiveJson } from './json-values.ts';
import { rulesOf } from './switch.ts';
import type { SwitchOptions } from './switch.ts';

export function callRulesOf(options: SwitchOptions): CallRules {
  return rulesOf({ '0.1': earlierRules, '0.2': currentRules, '0.3': currentRules }, options);
}

const earlierRules: CallRules = {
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
function checkClass(Session: SessionClass): ReadonlySet<PropertyKey> | undefined {
  let outside;
  try {
    outside = checkStateClass(Session);
  } catch (thrown) {
    if (privateFieldsOf(sourceOf(Session)).length > 0) throw thrown;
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
