// CallError as the entry points export it: the same class, with a type that cannot be extended.
import { CallError as SharedCallError } from './call-error.ts';

/**
 * The error of a failed call, with its `code`, `message`, `data` and `done`.
 * @interface
 */
export type CallError = SharedCallError;

/** A class cannot extend a constructor that returns a union, and the compiler's message then shows this name. */
export type CallErrorHasNoSubclasses_UseCodeAndData =
  | SharedCallError
  | (SharedCallError & {
      /** Never set. It only keeps the compiler from merging the members of the union. */
      readonly final?: never;
    });

/**
 * The error of a failed call. If a handler throws one, the caller gets its `code`, `message` and `data` unchanged. Any other exception
 * reaches the caller with the code 'failed', or 'unfinished' if a step threw it.
 *
 * Do not extend it: neither the network nor a journal keeps a class. Tell errors apart by their `code`, and put details into `data`.
 *
 * A failure such as 'timeout' does not mean that the handler did not run. Check `error.done` before you retry.
 * @example
 * ```ts
 * import { CallError } from 'rserpool/rpc';
 *
 * export function checkStock(sku: string, count: number) {
 *   if (count === 0) throw new CallError('sold-out', `${sku} is sold out.`, { data: { sku } });
 * }
 * ```
 */
export const CallError: {
  /** All entry points share it, so `instanceof` works with each. */
  readonly prototype: SharedCallError;
  /** Creates an error for a handler or a step to throw. */
  new (...args: ConstructorParameters<typeof SharedCallError>): CallErrorHasNoSubclasses_UseCodeAndData;
} = SharedCallError;
