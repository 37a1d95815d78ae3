import { abandonMethod, decodeText, textOfValue, unfinishedMethod } from '@rserpool/rpc-engine';
import type { FoundCall } from '@rserpool/rpc-engine';
import { answerOf } from './call-answer.ts';
import type { Answer } from './call-answer.ts';
import { CallError } from './call-error.ts';
import { CallGroup } from './call-group.ts';
import { checkConnect, checkSession } from './options.ts';
import type { AnySessionOptions, CallOptions, PageOptions } from './options.ts';
import { PageCall, stopPartsOf } from './page-call.ts';
import type { Target } from './call-target.ts';
import { PageLink } from './page-link.ts';
import { PageSession } from './page-session.ts';
import { deliverStops } from './stop-delivery.ts';
import type { StoredCall } from './stored-entry.ts';
import type { NamedHandle } from './named-record.ts';
import type { Closable, NamedSession, NamedUnfinishedCall, Pool, ResumableCall } from './types.ts';
import { warnOnce } from './warn-once.ts';

/** What `await`, JSON and frameworks look for on any object. */
const probedNames = /^(then$|toJSON$|\$\$|__|@@)/;
/** Names a function, because Vue's `ref` would wrap an object in a proxy, which has no access to private fields. */
const getTarget = Symbol();

type SessionTarget = Target & { readonly session: PageSession };
type UpkeepOptions = Omit<CallOptions, 'key'>;

/**
 * Creates a typed RPC client for a `handler`, or for a pool behind a gateway. It makes no request before the first call. If the service
 * is a class, call its methods on a `session()`. If it is an object, call them on the client.
 *
 * After a network or server failure, the client retries with exponential backoff until the call's timeout. Each call changes the session
 * state at most once, but its handler can run twice. A failed call rejects with a {@link CallError}.
 * @param url the URL of a `handler`, or `/v1/calls/POOL` at a gateway
 * @throws CallError `invalid-argument` for an invalid or unknown option, or a URL with a query
 * @example
 * ```ts
 * import { connect } from 'rserpool/rpc/browser';
 *
 * // Usually an `import type` from the server's code.
 * declare const assistant: { ask(question: string): AsyncIterable<string> };
 *
 * const client = connect<typeof assistant>('/api/assistant');
 * for await (const word of client.ask('Why is the sky blue?')) console.log(word);
 * ```
 */
export function connect<H extends object>(url: string | URL, options: PageOptions = {}): Pool<H> {
  checkConnect(url, options);
  const href = String(url);
  const target: Target = {
    url: href.replace(/\/$/, ''),
    link: new PageLink({ ...options }),
    group: new CallGroup(),
    session: undefined,
    journals: new Map(),
  };
  // Only the caller can know what is served there.
  return proxyOf(target, href) as Pool<H>;
}

/**
 * Finds the call with steps that a named session has begun and not ended, on whichever device. Hooks see this as the method `$unfinished`.
 * @throws CallError as for any call
 * @example
 * ```ts
 * import { unfinished, type NamedSession } from 'rserpool/rpc/browser';
 *
 * declare const chat: NamedSession;
 *
 * const open = await unfinished(chat);
 * if (open?.method === 'ask' && !open.isStopped) for await (const word of open.resume<string>()) console.log(word);
 * ```
 */
export function unfinished(session: NamedSession): Promise<NamedUnfinishedCall | undefined>;
/**
 * Finds the session's call with steps that has not ended, for example because the page was reloaded during a payment. Until that call is
 * resumed or abandoned, other calls cannot change the session. A stream that has ended cleanly at a Stop does not count.
 *
 * This waits while a plain call of the session is running in any tab. It makes a request only if no server has heard of a Stop yet.
 * @throws TypeError if the argument is not a session
 * @throws CallError `unfinished` if the call came in a token, with `session({ from })`, which is encrypted. To resume it, call its method
 * with the same input.
 * @example
 * ```ts
 * import { connect, unfinished } from 'rserpool/rpc/browser';
 *
 * declare class Cart {
 *   checkOut(): Promise<string>;
 * }
 *
 * const cart = connect<typeof Cart>('/api/carts').session({ storage: localStorage });
 * const open = await unfinished(cart);
 * if (open?.method === 'checkOut' && !open.isStopped) console.log('Receipt:', await open.resume<string>());
 * ```
 */
export function unfinished(session: Closable): Promise<ResumableCall | undefined>;
export async function unfinished(session: Closable): Promise<ResumableCall | undefined> {
  const target = targetOf('unfinished', session);
  if (target.named) return unfinishedInStore(target, target.named);
  const holder = target.session;
  const endTurn = await holder.turn();
  await deliverStops(stopPartsOf(target, holder)).catch(() => undefined); // the call then counts as unfinished
  endTurn();
  if (holder.hasUnknownJournal)
    throw new CallError(
      'unfinished',
      "the token in 'from' has an unfinished call, which 'unfinished' cannot read. To resume it, call its method with the same input.",
      { done: Promise.resolve(undefined) },
    );
  const { call, leftAt, isStopped = leftAt !== undefined } = holder.entry.head.steps ?? {};
  if (call === undefined) return undefined;
  const ageMs = call.startedAtMs === undefined ? undefined : Math.max(0, Date.now() - call.startedAtMs);
  return resumableOf(target, call, { ageMs, isStopped });
}

/**
 * Abandons the unfinished call of a named session, if it has one, so that other calls can change the state again. If the call is running, it
 * starts no further step. No step is undone. Hooks see this as the method `$abandon`.
 * @throws CallError as for any call
 * @throws TypeError if the argument is not a named session. Others have `save({ abandon: true })`.
 * @example
 * ```ts
 * import { abandon, type NamedSession } from 'rserpool/rpc/browser';
 *
 * declare const chat: NamedSession;
 *
 * await abandon(chat);
 * ```
 */
export async function abandon(session: NamedSession): Promise<void> {
  const target = targetOf('abandon', session);
  if (!target.named)
    throw new TypeError(
      "abandon: expected a session with an 'id'. For others, call 'save({ abandon: true })'.",
    );
  // By its id, so that a retry cannot abandon a later call.
  await (await unfinishedInStore(target, target.named))?.abandon();
}

async function unfinishedInStore(
  target: SessionTarget,
  named: NamedHandle,
): Promise<NamedUnfinishedCall | undefined> {
  const found = (await callOf(target, unfinishedMethod)) as FoundCall | undefined;
  if (found?.id !== named.unfinished?.id) named.unfinished = undefined;
  if (found === undefined) return undefined;
  const { id, method, input, ageMs, isRunning, isStopped } = found;
  const call = { id, method, input: textOfValue(input, 'input'), isStopped };
  const abandonIt = async (options?: UpkeepOptions): Promise<void> => {
    await callOf(target, abandonMethod, id, options);
    if (named.unfinished?.id === id) named.unfinished = undefined;
  };
  return resumableOf(target, call, {
    ageMs,
    isRunning,
    isStopped,
    abandon: abandonIt,
  }) as NamedUnfinishedCall;
}

function resumableOf(target: SessionTarget, call: StoredCall, more: object): ResumableCall {
  const holder = target.session;
  const resume = (options?: CallOptions | null): unknown =>
    answerOf(new PageCall(target, { purpose: 'resume', call, holder }, options ?? {}), () =>
      warnOnce(
        `${call.method} is a stream, and stays unfinished until you read it: for await (const item of open.resume())`,
      ),
    );
  const open = { method: call.method, input: decodeText(call.input) };
  // These are not enumerable, because programs compare, print and clone the method and the input.
  for (const [name, value] of Object.entries({ ...more, resume }))
    Object.defineProperty(open, name, { value, writable: true });
  return open as ResumableCall;
}

/**
 * Deletes a session from its storage, for example at a logout. Its open calls fail with `closed`, and the next call begins a new
 * session.
 *
 * An unfinished call is deleted too, although its steps may have had side effects, so check {@link unfinished} first.
 * @throws TypeError if the argument is not a session, or is a named one
 * @example
 * ```ts
 * import { clearSession, unfinished, type Closable } from 'rserpool/rpc/browser';
 *
 * export async function logOut(cart: Closable) {
 *   if (await unfinished(cart)) throw new Error('Finish your order first.');
 *   clearSession(cart);
 * }
 * ```
 */
export function clearSession(session: Closable): void {
  const target = targetOf('clearSession', session);
  if (target.named)
    throw new TypeError(
      "clearSession: a named session is in the handler's store. At a logout, 'close' it. To delete it, call a method that uses 'deleteSession'.",
    );
  target.session.clear();
}

/** @param entryName the default name of a session's storage entry */
function proxyOf(target: Target, entryName: string): object {
  const own = {
    close() {
      target.group.close();
      return Promise.resolve();
    },
    session(options: AnySessionOptions = {}) {
      checkSession(options);
      const { id } = options;
      const session = new PageSession(entryName, options);
      const named =
        id === undefined ? id : { id, clock: target.link.clock, endedCalls: { count: 0 }, stops: new Map() };
      return proxyOf({ ...target, group: new CallGroup(target.group), session, named }, entryName);
    },
    [getTarget]: () => target,
  };
  return new Proxy(own, {
    get(_, method): unknown {
      if (typeof method === 'symbol' || method in own || probedNames.test(method))
        return Reflect.get(own, method);
      return (input: unknown, options?: CallOptions | null) => callOf(target, method, input, options);
    },
  });
}

function callOf(target: Target, method: string, input?: unknown, options?: CallOptions | null): Answer {
  return answerOf(new PageCall(target, { purpose: 'call', method, input }, options ?? {}));
}

function targetOf(caller: string, session: Closable): SessionTarget {
  const target = (Object(session) as { [getTarget]?: () => Target })[getTarget]?.();
  if (target?.session === undefined)
    throw new TypeError(`${caller}: expected a session. Pass the result of 'connect(url).session()'.`);
  return { ...target, session: target.session };
}
