// What a Node client can do with a named session, besides calling its methods.
import { abandonMethod, unfinishedMethod } from '@rserpool/rpc-engine';
import type { FoundCall } from '@rserpool/rpc-engine';
import { invalid } from '../calls/entry-options.ts';
import type { CallOptions } from '../client/call-options.ts';
import { methodsOfSession } from '../client/remote-object.ts';
import type { RemoteMethods } from '../client/remote-object.ts';

/** A named session's call with steps that has not ended. Its functions are not enumerable, and use the `meta` that `unfinished` has got. */
export interface UnfinishedCall {
  /** The method's name. */
  readonly method: string;
  /** The input that the method was called with. Undefined if the server's hooks do not let you call that method. */
  readonly input: unknown;
  /**
   * The steps that may have run, each with its idempotency `key`, by which you can look it up at its provider. Undefined if the input is
   * hidden from you, the journal is damaged, or the server is of release 1.0.0.
   */
  readonly steps: readonly { readonly name: string; readonly key: string }[] | undefined;
  /** The time since its first step began. */
  readonly ageMs: number;
  /** A holder is running it, or has done so within the last five seconds. */
  readonly isRunning: boolean;
  /** Its caller has stopped it, or its changes did not fit into the state. Ask the user before you resume it. */
  readonly isStopped: boolean;
  /**
   * Resumes this call with its original idempotency keys, and never starts a new one. Await the result, or iterate a stream, which
   * begins again at its first item. If the call is running, this waits for its end, or for its reader to go.
   * @throws CallError as for any call, or `state-conflict` if it was abandoned meanwhile
   * @example
   * ```ts
   * import { unfinished } from 'rserpool/rpc';
   *
   * declare const order: object;
   *
   * const open = await unfinished(order);
   * if (open?.method === 'checkOut' && !open.isStopped) await open.resume();
   * ```
   */
  readonly resume: <T = unknown>(options?: Omit<CallOptions, 'key'>) => Promise<T> & AsyncIterable<T>;
  /**
   * Like {@link abandon}, but does nothing if this call has ended, even if another one has begun.
   * @throws CallError as for any call
   * @example
   * ```ts
   * import { unfinished } from 'rserpool/rpc';
   *
   * declare const order: object;
   *
   * const open = await unfinished(order);
   * if (open?.isStopped) await open.abandon();
   * ```
   */
  readonly abandon: (options?: Omit<CallOptions, 'key'>) => Promise<void>;
}

/**
 * Finds the call with steps that a named session has begun and not ended, whoever has made it. Hooks see this as the method `$unfinished`.
 * @throws CallError as for any call
 * @throws RSerPoolError `invalid-argument` if `session` is not a named session
 * @example
 * ```ts
 * import { unfinished } from 'rserpool/rpc';
 *
 * declare const order: object;
 *
 * const open = await unfinished(order);
 * if (open !== undefined && !open.isRunning) console.log(`${open.method} has not ended`);
 * ```
 */
export async function unfinished(
  session: object,
  options?: Omit<CallOptions, 'key'>,
): Promise<UnfinishedCall | undefined> {
  const methods = methodsOfNamed('unfinished', session);
  const found = (await methods.call(unfinishedMethod, undefined, options)) as FoundCall | undefined;
  if (found === undefined) return undefined;
  const { id, method, input, steps, ageMs, isRunning, isStopped } = found;
  const call = { method, input, steps, ageMs, isRunning, isStopped };
  const resumes = { resumes: id, resumesStopped: call.isStopped };
  const withMeta = (given?: CallOptions): CallOptions => ({
    ...(options?.meta && { meta: options.meta }),
    ...given,
  });
  const resume = (given?: CallOptions): unknown =>
    methods.call(call.method, call.input, withMeta(given), { resumes });
  const abandonIt = async (given?: CallOptions): Promise<void> => {
    await methods.call(abandonMethod, id, withMeta(given));
  };
  return Object.defineProperties(call, {
    resume: { value: resume },
    abandon: { value: abandonIt },
  }) as UnfinishedCall;
}

/**
 * Abandons the unfinished call of a named session, if it has one, so that other calls can change the state again. No attempt of a step starts
 * after this has resolved, which takes up to 5 s if the call is running. No step is undone, and the call's changes to the state are lost. Hooks see this as the method `$abandon`.
 * @throws CallError as for any call
 * @throws RSerPoolError `invalid-argument` if `session` is not a named session
 * @example
 * ```ts
 * import { abandon } from 'rserpool/rpc';
 *
 * declare const order: object;
 *
 * await abandon(order);
 * ```
 */
export async function abandon(session: object, options?: Omit<CallOptions, 'key'>): Promise<void> {
  await methodsOfNamed('abandon', session).call(abandonMethod, undefined, options);
}

/**
 * Has a named session encrypted with the servers' current state key, for a key rotation. It runs no hook and no method, and reveals no data.
 * @returns false if the session was up to date, or does not exist
 * @throws CallError as for any call
 * @throws RSerPoolError `invalid-argument` if `session` is not a named session
 * @example
 * ```ts
 * import { connect, resealSession, type Store } from 'rserpool/rpc';
 *
 * declare const store: Store;
 * declare const ids: string[];
 *
 * const chats = connect<new () => object>('chats', { store });
 * for (const id of ids) await resealSession(chats.session({ id }));
 * await chats.close();
 * ```
 */
export async function resealSession(
  session: object,
  options?: Pick<CallOptions, 'timeoutMs' | 'signal'>,
): Promise<boolean> {
  const methods = methodsOfNamed('resealSession', session);
  return (await methods.call('resealSession', undefined, options, { isSave: true })) === true;
}

function methodsOfNamed(what: string, session: object): RemoteMethods {
  const methods = methodsOfSession(what, session);
  if (methods.isNamed) return methods;
  throw invalid(
    `${what}: expected a named session, from 'session({ id })'. In other sessions, resume a call by repeating it, and abandon it with 'save({ abandon: true })'.`,
  );
}
