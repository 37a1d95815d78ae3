import { checkExactOptions, noCompatibility, plainObject, poolName } from '@rserpool/pool/internal';
import type { Checks } from '@rserpool/pool/internal';
import {
  callingPoolOf,
  connectChecks as releasedChecks,
  resumeChecks,
  sessionOf,
} from '../calls/client/connect.ts';
import type {
  ConnectOptions as ReleasedConnectOptions,
  ResumeOptions,
  SaveOptions,
} from '../calls/client/connect.ts';
import { remoteObject, saveSession as saveAnySession } from '../calls/client/remote-object.ts';
import type { ClientHook } from '../calls/hooks.ts';
import { checkedChain } from './client-hooks.ts';
import type { CallOptions, Pool } from './client-types.ts';
import { checkEntryOptions } from '../calls/entry-options.ts';
import { attemptLimit, withoutChecks } from './options.ts';
import type { DroppedOption, WithoutDroppedOptions } from '../calls/entry-options.ts';
import { rpcRules } from './rules.ts';

/** Options of {@link connect}; all are optional. */
export interface ConnectOptions extends Omit<ReleasedConnectOptions, DroppedOption | 'around'> {
  /**
   * A hook `(call, next) => result` that runs around each call. `next()` makes the call, and the application gets what the hook returns. In
   * a list of hooks, the first is the outermost. The hook can add strings to `call.meta`, and `call` emits 'attempt' for each server that
   * gets the call and 'lost' if that server fails. To keep their order, a client with hooks sends the calls of a session one at a time.
   *
   * A hook that returns nothing passes on the error of `next`, and fails the call if it has dropped a result or never called `next`. It may
   * call `next` again only after that has failed. When it ends, a try that is still open is cancelled. The call's timeout and signal
   * include its hooks. Default: none.
   */
  readonly around?: ClientHook | readonly ClientHook[] | undefined;
  /**
   * A call fails with 'gave-up' when this many servers have crashed or gone silent while they had it, so that a call which kills its server
   * cannot kill the pool. Keep it below the number of servers: 2 leaves one of three alive, but also fails the other calls that both servers
   * had. Retries by hooks count too; drains and rejections do not. The count starts again when a step is recorded, and when a stream has run
   * for a minute. Default: a call is given up after five servers, but a stream or a session can cost more (docs/reference/limits.md).
   */
  readonly maxDeliveryAttempts?: number | undefined;
}

const connectChecks: Checks<ConnectOptions> = {
  ...withoutChecks(releasedChecks),
  maxDeliveryAttempts: attemptLimit,
};

/**
 * Creates a typed RPC client for a pool whose servers run `serve`. The type argument is the served class or object, as in
 * `connect<typeof Cart>('carts')`, or the server that `serve` returned.
 *
 * It returns at once. Calls wait for a registrar and a server until their timeout, and the log says what is missing if that takes long.
 *
 * - If the pool serves a class, call its methods on a `session()`. Each call changes the session's state at most once.
 * - If it serves an object, call its methods on the client. The pool's policy balances the calls across the servers.
 *
 * If a server fails, its calls fail over to another one, so a handler can run twice. A failed call rejects with a `CallError`.
 * @throws RSerPoolError `invalid-argument` for an invalid pool name, or an invalid or unknown option
 * @example
 * ```ts
 * import { connect } from 'rserpool/rpc';
 *
 * // Usually an `import type` from the server's code.
 * declare const greeter: { hello(name: string): string };
 *
 * const client = connect<typeof greeter>('greeter');
 * console.log(await client.hello('Ada', { timeoutMs: 30_000 }));
 * await client.close();
 * ```
 */
export function connect<H extends object>(
  pool: string,
  given: ConnectOptions & WithoutDroppedOptions = {},
): Pool<H> {
  poolName(pool, 'pool');
  const { around: hooks, ...options } = checkEntryOptions<ConnectOptions>('connect', given, connectChecks);
  const calling = callingPoolOf(pool, { ...options, compatibility: noCompatibility }, rpcRules);
  const around = hooks && checkedChain(hooks);
  const openSession = (resume?: ResumeOptions): object =>
    remoteObject(sessionOf(calling, around, checkResumeOptions(resume)));
  // Only the caller can know what is served there.
  return remoteObject({ pool: calling, session: undefined, around, openSession }) as Pool<H>;
}

function checkResumeOptions(given: ResumeOptions | undefined): ResumeOptions | undefined {
  // For a token in place of the options, `sessionOf` has the better message.
  if (given === undefined || typeof given === 'string') return given;
  return checkExactOptions('session', given, resumeChecks);
}

/**
 * Returns a session token like `session.save()`, but also works if the session's class has its own method `save`.
 * @throws CallError as for any call, or `no-state` if the pool serves an object
 * @throws RSerPoolError `invalid-argument` if `session` is not a session, or an option is invalid or unknown
 * @example
 * ```ts
 * import { connect, saveSession } from 'rserpool/rpc';
 *
 * declare class Draft {
 *   save(text: string): void;
 * }
 *
 * const draft = connect<typeof Draft>('drafts').session();
 * await draft.save('Dear Ada'); // the class's own method
 * export const token = await saveSession(draft);
 * ```
 */
export async function saveSession(
  session: object,
  options: Pick<CallOptions, 'timeoutMs' | 'signal'> & SaveOptions = {},
): Promise<string> {
  plainObject(options, 'the options of saveSession');
  return saveAnySession(session, options);
}
