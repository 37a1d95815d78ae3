// Reads stored journals with the entry `unserialisable`: a step has succeeded, but its result was dropped. Nothing writes that any more.
import { textOfValue } from '@rserpool/rpc-engine';
import { TransportError } from '@rserpool/pool-engine';
import { messageOf } from '@rserpool/runtime';
import { CallError } from '../calls/call-error.ts';
import { asDiscardError } from './discarded-rejections.ts';

interface DroppedResult {
  readonly reason: string;
  /** `Array.isArray` uses no trap of a proxy, so the placeholder of an array must be an array. */
  readonly isArray: boolean;
}

/** Stands for the dropped result of a step. It can be awaited and ignored. Any other use calls `onMisuse`, and throws. */
export function placeholderOf(name: string, text: string, onMisuse: (message: string) => void): object {
  const { reason, isArray } = JSON.parse(text) as DroppedResult;
  const fail = (): never => {
    const message = `step '${name}': ${reason}. Change the step to return plain data, such as an id, or use 'call.stream' for a stream. In this call it has succeeded and will not run again, so the handler must ignore its result, or the call must be abandoned with 'save({ abandon: true })'.`;
    onMisuse(message);
    throw asDiscardError(new TransportError('invalid-argument', message));
  };
  // `console.log` prints the target without using the traps.
  const target = Object.assign(isArray ? [] : {}, { unserialisableResultOfStep: name });
  return new Proxy(target, {
    get: (_, property) => (property === 'then' ? undefined : fail()),
    set: fail,
    has: fail,
    ownKeys: fail,
    getOwnPropertyDescriptor: fail,
    getPrototypeOf: fail,
  });
}

/** Makes a placeholder in a handler's exception report its misuse, by reading what the reply will read once the call is finished. */
export function detectPlaceholders(thrown: unknown): void {
  try {
    messageOf(thrown);
    CallError.mayBeDone(thrown);
    if (thrown instanceof CallError) textOfValue(thrown.data, 'data');
  } catch {
    // Other data that cannot be serialised is reported when the error is sent.
  }
}
