// What a server's hooks see of a stream: `next` ends after its last item, and no hook may iterate or replace it.
import { usageError } from '@rserpool/rpc-engine';
import { checkedHook } from '../calls/checked-hook.ts';
import { nested, streamEnd } from '../calls/hooks.ts';
import type { ServerHook } from '../calls/hooks.ts';

/** It passes for a stream, so that a filter fails and is not skipped. No cache can make a result of it. */
const endOfStream = Object.freeze({
  [streamEnd]: true,
  [Symbol.asyncIterator]: rejectStreamChange,
  toJSON: () => undefined,
});

/** Makes one hook of the option `around`. Its `next` may resolve with {@link streamEnd}. @returns undefined if there are no hooks */
export function serverHookOf(around: ServerHook | readonly ServerHook[]): ServerHook | undefined {
  const hooks = [around]
    .flat()
    .map((hook) => keepingStreams(checkedHook(hook, (_, text) => usageError(text))));
  return hooks.length === 0 ? undefined : nested(hooks);
}

export function rejectStreamChange(): never {
  throw usageError(
    "an 'around' hook cannot iterate or replace a stream, because 'next' resolves after the items have been sent. Return the result of 'next' unchanged, and change items with the option 'mapItems'.",
  );
}

function keepingStreams(hook: ServerHook): ServerHook {
  return async (call, next) => {
    const last = { isStream: false };
    const result = await hook(call, () => {
      const given = next().then((own) => ((last.isStream = own === streamEnd) ? endOfStream : own));
      given.catch(() => undefined); // the hook may have stopped waiting
      return given;
    });
    if (!last.isStream) return result === endOfStream ? next() : result;
    return result === endOfStream || result === undefined ? streamEnd : rejectStreamChange();
  };
}
