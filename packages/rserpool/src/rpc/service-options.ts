import { callback, plainObject, wrongArgument } from '@rserpool/pool/internal';
import type { Check } from '@rserpool/pool/internal';
import type { ServerHook } from '../calls/hooks.ts';
import { serveChecks } from '../calls/server/serve-options.ts';
import { invalid } from '../calls/entry-options.ts';

/** The options of `serve`, `handler` and `testPool` whose rules differ from those of the entry point `rserpool`. */
export interface MethodOptions {
  /**
   * The methods that clients may call. None may be named `then`, `close` or `session`, and an unknown name is rejected at startup. If the
   * list has the type `string[]`, `connect<typeof server>` cannot see it and keeps all methods.
   */
  readonly methods: readonly string[];
  /**
   * A hook `(call, next) => result` that runs around each handler, before the input is checked. `next()` runs the handler, and the caller
   * gets what the hook returns or throws. In a list of hooks, the first is the outermost.
   *
   * A hook that returns nothing passes on the error of `next`, and fails the call if it has dropped a result or never called `next`. It may not
   * return a value while the handler is running. It may call `next` again only after that has failed: the idempotency key stays the same, and the state changes at most once.
   *
   * For a stream, `next` ends after the last item and gives an empty object. A hook that checks results can recognise that object by
   * `Symbol.for('rserpool.streamEnd') in Object(result)`. A hook that iterates or replaces it fails the call; use `mapItems` to change
   * items. Default: none.
   */
  readonly around?: ServerHook | readonly ServerHook[] | undefined;
  /**
   * For a class only: the streaming methods that may run 64 items ahead of their reader. That saves a round trip for each item. Default:
   * none, so a stream without steps waits for its reader at each `yield`, like a local generator.
   */
  readonly readAhead?: readonly string[] | undefined;
}

/** These replace the released checks. @internal */
export const serviceChecks: Readonly<Record<'methods' | 'inputs' | 'migrate', Check>> = {
  methods(value, what) {
    if (value !== undefined) return serveChecks.methods(value, what);
    throw invalid(
      `the option '${what}' is required. List the methods that clients may call, as in methods: ['add'].`,
    );
  },

  inputs(value, what) {
    // A misspelt import must not turn validation off.
    for (const [method, schema] of Object.entries(plainObject(value, what) as object))
      if (schema === undefined) throw wrongArgument(`${what}.${method}`, 'a schema', schema);
    return value;
  },

  migrate(value, what) {
    const migrate = callback(value, what) as (state: object, stored: object) => unknown;
    return (state: object, stored: object) => {
      const result = migrate(state, stored);
      // A promise is rejected later, with its own message.
      if (typeof result !== 'object' || result === null || result === state || result instanceof Promise)
        return result;
      throw new TypeError(
        "'migrate' has returned an object, which would be ignored. Change its first argument in place, and return nothing.",
      );
    };
  },
};
