import { streamEnd } from './hooks.ts';

type Hook<Call> = (call: Call, next: () => Promise<unknown>) => unknown;

const mistakes = {
  repeated:
    "an 'around' hook has called 'next' again, although it had not failed. Await 'next', and retry only after an error.",
  passedError:
    "an 'around' hook has passed an error to 'next', which would run the call. To reject a call, throw the error instead.",
  skipped:
    "an 'around' hook has returned nothing without calling 'next'. Write 'return next()', or throw a CallError to reject the call.",
  dropped:
    "an 'around' hook has dropped the result of 'next'. Return that result; for logging, write 'try { return await next(); } finally { … }'.",
};

/**
 * Keeps a hook of a server or a client from losing a call's outcome. It may call `next` again only after that has failed. If it returns
 * nothing, the caller gets the error of `next`, and a result other than `undefined` fails the call.
 * @param errorOf makes the error for a mistake of the hook
 */
export function checkedHook<Call>(
  hook: Hook<Call>,
  errorOf: (call: Call, text: string) => Error,
): Hook<Call> {
  return async (call, next) => {
    const tries: { last?: Promise<unknown>; failed?: Promise<unknown>; misuse?: Error } = {};
    const result = await hook(call, (argument?: unknown) => {
      // Express rejects a request with `next(error)`. Only the first try counts, since `next().catch(next)` passes an error too.
      if (tries.last === undefined && argument instanceof Error)
        tries.misuse ??= errorOf(call, mistakes.passedError);
      if (tries.last !== tries.failed) tries.misuse ??= errorOf(call, mistakes.repeated);
      if (tries.misuse !== undefined) {
        const rejected = Promise.reject(tries.misuse);
        rejected.catch(() => undefined); // the call fails with it in any case
        return rejected;
      }
      const last = (tries.last = next());
      // This runs before the hook's own `catch`, and handles the error if the hook has stopped waiting.
      last.catch(() => {
        tries.failed = last;
      });
      return last;
    });
    if (tries.misuse !== undefined) throw tries.misuse; // `Promise.any` would hide it
    if (result !== undefined) return result;
    if (tries.last === undefined) throw errorOf(call, mistakes.skipped);
    const dropped = await tries.last;
    if (dropped === undefined || streamEnd in Object(dropped)) return dropped;
    throw errorOf(call, mistakes.dropped);
  };
}
