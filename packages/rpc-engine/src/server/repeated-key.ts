// Keeps a repeated `key` from changing the state of a session twice.
import { callFailures, failureOf } from '../call-failures.ts';
import type { CallFailure } from '../call-failures.ts';
import type { CallHead } from '../call-messages.ts';
import { unpack } from '../packed/unpack.ts';
import { decodeText, encodeValue, textOfValue } from '../values.ts';
import type { EncodedValue } from '../values.ts';
import type { CallIdentity } from './call-identity.ts';
import type { ResultForm } from './encode-reply.ts';
import {
  entryOfFailure,
  entryOfStop,
  findSuccess,
  hasFailure,
  maxKeptAnswerBytes,
  withFinished,
} from './finished-keys.ts';
import type { FinishedKeys, KeptAnswer } from './finished-keys.ts';
import type { KeptState } from './kept-state.ts';

export interface LastAnswer {
  readonly type: 'result' | 'error';
  readonly value: EncodedValue;
  readonly form?: ResultForm | undefined;
}

/** A call whose method must not run, mostly because its key has finished before. */
export interface Repeat {
  /** What its hooks get from `next`. */
  readonly failure: CallFailure | undefined;
  /** What the first call has answered, which is sent in place of the failure. A step that is retried needs it to continue. */
  readonly answer: LastAnswer | undefined;
}

export function repeatOf(finished: FinishedKeys, method: string, identity: CallIdentity): Repeat | undefined {
  const entry = identity.keyEntry;
  if (entry === undefined) return undefined;
  const success = findSuccess(finished, entry);
  const found = success ?? entryOfFailure(identity.keyFor(identity.owner));
  if (success === undefined && !hasFailure(finished, found)) return undefined;
  const first = firstCallOf(entry, success);
  const needsAnswer = identity.hasParent && (first === 'succeeded' || first === 'failed');
  const [, type, text = ''] = finished.answers?.find(([name]) => name === found) ?? [];
  const isKept = needsAnswer && type !== undefined && type !== 'code';
  const code = type === 'error' ? codeOf(text) : type === 'code' ? text : undefined;
  return {
    failure: {
      ...duplicateKey(method, first, needsAnswer),
      data: { first, ...(code !== undefined && { code }) },
    },
    answer: isKept ? { type, value: encodeValue(decodeText(text)) } : undefined,
  };
}

/**
 * Makes a state remember a call that has changed it, or whose steps have finished.
 * @param isStream its items are not kept, so its last answer is of no use
 */
export function rememberKey(
  kept: KeptState,
  { head, identity, isStream }: { head: CallHead; identity: CallIdentity; isStream: boolean },
  entry: string,
  last: LastAnswer,
): void {
  const name = last.type === 'result' ? entry : entryOfFailure(identity.readKey());
  const isKept = identity.hasParent && !isStream && (last.value?.length ?? 0) <= maxKeptAnswerBytes;
  let answer: KeptAnswer | undefined;
  if (isKept) answer = [name, last.type, textOfAnswer(last)];
  else if (last.type === 'error') answer = [name, 'code', codeOf(textOfAnswer(last))];
  const { finished } = kept.openCalls;
  kept.setOpenCalls({ finished: withFinished(finished, name, answer, head.rememberedKeys) });
}

/** @param found the session's entry with the same key and method, unless that call has failed */
function firstCallOf(entry: string, found: string | undefined): keyof typeof firstCalls {
  if (found === undefined) return 'failed';
  if (found === entry) return 'succeeded';
  return found === entryOfStop(entry) ? 'stopped' : 'other-input';
}

function codeOf(errorText: string): string {
  return failureOf(decodeText(errorText)).code;
}

export function textOfAnswer({ value, form }: LastAnswer): string {
  if (typeof value === 'string' && form?.isText !== true) return value;
  return textOfValue(typeof value === 'object' && form?.isPacked === true ? unpack(value) : value, 'result');
}

const firstCalls = {
  succeeded: {
    done: 'yes',
    text: "has succeeded already, so it was not run again. Read the state, or use a new 'key' for a new operation.",
  },
  // To say that it is done would lose this operation, and to deny it would invite a second payment.
  'other-input': {
    done: 'perhaps',
    text: "and another input has succeeded already, so this one was not run. Repeat a call with the same input, and give each operation its own 'key'.",
  },
  stopped: {
    done: 'perhaps',
    text: "was stopped before its end, and what it had done by then counts, so it was not run again. Read the state, and use a new 'key' for the rest.",
  },
  failed: {
    done: 'perhaps',
    text: "has failed after its steps, and may have compensated them, so it was not run again. A new attempt needs a new 'key', which runs every step again.",
  },
} as const;

function duplicateKey(method: string, first: keyof typeof firstCalls, needsAnswer: boolean): CallFailure {
  const { done, text } = firstCalls[first];
  const message = needsAnswer
    ? `${method}: this call has finished before, probably in an earlier attempt of its step, and the session has not kept its answer. Catch this error inside the step, and read the state.`
    : `${method}: a call with this key ${text}`;
  return { code: callFailures.duplicateKey, message, done };
}
