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
  entryOfNamedFailure,
  findSuccess,
  firstCallOf,
  hasFailure,
  isRepeatable,
  maxKeptAnswerBytes,
  withFinished,
} from './finished-keys.ts';
import type { FinishedKeys, FirstCall, KeptAnswer } from './finished-keys.ts';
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

/** A step that repeats such a call gets its first answer, if that is kept. */
const answeredCalls: readonly FirstCall[] = ['succeeded', 'unchanged', 'failed'];

export function repeatOf(finished: FinishedKeys, head: CallHead, identity: CallIdentity): Repeat | undefined {
  const entry = identity.keyEntry;
  if (entry === undefined) return undefined;
  const [own, other] = [entry, head.named?.otherKeyEntry].map((each) => each && findSuccess(finished, each));
  const byKey = own === undefined || isRepeatable(own) ? other : own;
  const found = byKey ?? entryOfFailure(identity.keyFor(identity.owner));
  if (byKey === undefined && !hasFailure(finished, found)) return undefined;
  const first = byKey === undefined ? 'failed' : firstCallOf(entry, byKey);
  const needsAnswer = identity.hasParent && answeredCalls.includes(first);
  const [, type, text = ''] = finished.answers?.findLast(([name]) => name === found) ?? [];
  const isKept = needsAnswer && type !== undefined && type !== 'code';
  const code = type === 'error' ? codeOf(text) : type === 'code' ? text : undefined;
  return {
    failure: duplicateKey(head.method, first, identity.hasParent, code),
    answer: isKept ? { type, value: encodeValue(decodeText(text)) } : undefined,
  };
}

interface FinishedCall {
  readonly head: CallHead;
  readonly identity: CallIdentity;
  /** A step has made it, which needs its last answer in a retry. That of a stream is of no use. */
  readonly keepsAnswer: boolean;
  /** It has failed without a change, and cannot have compensated anything. */
  readonly isRepeatable: boolean;
}

/** Makes a state remember a call that has returned, or whose steps have finished. */
export function rememberKey(kept: KeptState, call: FinishedCall, entry: string, last: LastAnswer): void {
  const { named, rememberedKeys } = call.head;
  const movesKeys = named?.movesKeys === true;
  let name = entry;
  if (last.type === 'error')
    name = movesKeys
      ? entryOfNamedFailure(entry, call.isRepeatable)
      : entryOfFailure(call.identity.readKey());
  const isKept = call.keepsAnswer && (last.value?.length ?? 0) <= maxKeptAnswerBytes;
  let answer: KeptAnswer | undefined;
  if (isKept) answer = [name, last.type, textOfAnswer(last)];
  else if (last.type === 'error') answer = [name, 'code', codeOf(textOfAnswer(last))];
  const { finished } = kept.openCalls;
  kept.setOpenCalls({ finished: withFinished(finished, name, answer, rememberedKeys, movesKeys) });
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
  unchanged: {
    done: 'perhaps',
    text: "has returned without changing the state, so it was not run again. Use a new 'key' for a new attempt, or let the method throw a CallError where it may be repeated.",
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

/** @param code of the first call's error */
export function duplicateKey(
  method: string,
  first: FirstCall,
  hasParent: boolean,
  code?: string,
): CallFailure {
  const { done, text } = firstCalls[first];
  const needsAnswer = hasParent && answeredCalls.includes(first);
  const message = needsAnswer
    ? `${method}: this call has finished before, probably in an earlier attempt of its step, and the session has not kept its answer. Catch this error inside the step, and read the state.`
    : `${method}: a call with this key ${text}`;
  return {
    code: callFailures.duplicateKey,
    message,
    done,
    data: { first, ...(code !== undefined && { code }) },
  };
}
