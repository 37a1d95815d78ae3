import type { NamedContext, OmittableCallMembers } from './omittable-call-members.ts';

/* eslint-disable @typescript-eslint/ban-ts-comment -- a program that declares its own `identity` causes further errors */
/**
 * The second parameter of a handler: the call's metadata, its cancellation signal and its steps. To type the properties that your
 * {@link ServerHook} adds, use `declare module 'rserpool/rpc' { interface Call { … } }`.
 * @example
 * ```ts
 * import type { Call } from 'rserpool/rpc';
 *
 * export const greeter = {
 *   hello(name: string, call: Call) {
 *     return call.meta['language'] === 'de' ? `Hallo, ${name}` : `Hello, ${name}`;
 *   },
 * };
 * ```
 */
/*!
 * @ts-ignore A base may be a type parameter, and what an application declares replaces an inherited member. */
export interface Call<Context = unknown, Named extends object = NamedContext<Context>>
  extends Named, OmittableCallMembers<Context> {
  /* eslint-enable @typescript-eslint/ban-ts-comment */
  /** The pool's name. */
  readonly pool: string;
  /** The method's name. */
  readonly method: string;
  /**
   * Fires when the caller aborts the call, times out or disconnects. It also fires when a drain moves the call to another server, and
   * `signal.reason.moved` is then true. Cancellation is cooperative, so pass the signal to whatever the handler awaits. Inside a step,
   * use the step's own `signal`.
   * @example
   * ```ts
   * import type { Call } from 'rserpool/rpc';
   *
   * declare function search(text: string, signal: AbortSignal): Promise<string[]>;
   *
   * export const catalogue = {
   *   find: (text: string, call: Call) => search(text, call.signal),
   * };
   * ```
   */
  readonly signal: AbortSignal;
  /**
   * The call's idempotency key. Handlers run at least once, and the key is the same in every run, so pass it to a service that must
   * deduplicate a side effect. A different input gives a different key. Inside a step, use the step's own `key`.
   * @example
   * ```ts
   * import type { Call } from 'rserpool/rpc';
   *
   * declare function enqueue(address: string, options: { idempotencyKey: string }): Promise<void>;
   *
   * export const mailer = {
   *   welcome: (address: string, call: Call) => enqueue(address, { idempotencyKey: call.key }),
   * };
   * ```
   */
  readonly key: string;
  /** The number of this attempt, from 1. If it is higher, another server got this call before, and may have run it. */
  readonly attempt: number;
  /**
   * Metadata from the call's option `meta` or a {@link ClientHook}, such as an access token. Forwarded HTTP headers appear as
   * `http.NAME`. Callers can send any value, so verify it.
   */
  readonly meta: Readonly<Record<string, string>>;
}
