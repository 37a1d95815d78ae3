// `CallError` as pages import it: the same class, with a type that cannot be extended.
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
 * The error of a failed call. If the handler threw a `CallError`, this has its `code`, `message` and `data`, but never its class. The text
 * of any other exception appears only in the server's log. A failure such as 'timeout' does not mean that the handler did not run.
 * @example
 * ```ts
 * import { CallError } from 'rserpool/rpc/browser';
 *
 * export const isDeclined = (error: unknown) => error instanceof CallError && error.code === 'declined';
 * ```
 */
export const CallError: {
  /** What `instanceof` narrows an error to. */
  readonly prototype: SharedCallError;
  /** Creates an error, for example for a test. */
  new (...args: ConstructorParameters<typeof SharedCallError>): CallErrorHasNoSubclasses_UseCodeAndData;
} = SharedCallError;
