// `rserpool/browser`: the released entry point for web pages. `rserpool/rpc/browser` builds on it, so that a page has each class and session once.
import { decodeText } from '@rserpool/call-engine';
import { answerOf } from './browser/call-answer.ts';
import { CallGroup } from './browser/call-group.ts';
import { warnOnce } from './browser/check-options.ts';
import { PageCall } from './browser/page-call.ts';
import type { Target } from './browser/page-call.ts';
import { PageLink } from './browser/page-link.ts';
import { givenRules, releasedPageRules } from './browser/page-rules.ts';
import { PageSession } from './browser/page-session.ts';
import type {
  CallOptions,
  Closable,
  PageOptions,
  Pool,
  ResumableCall,
  SessionOptions,
} from './browser/types.ts';

export { CallError } from './browser/call-error.ts';
export type * from './browser/types.ts';

/** What `await`, JSON and frameworks look for on any object. */
const probedNames = /^(then$|toJSON$|\$\$|__|@@)/;
/** Names a function, because Vue's `ref` would wrap an object in a proxy, which has no access to private fields. */
const getTarget = Symbol();

/**
 * Creates a typed RPC client for a `handler`, or for a pool behind a gateway, by the rules of release 0.5.
 * @deprecated Import `connect` from 'rserpool/rpc/browser', which rejects mistakes that this one accepts. This function keeps working;
 * docs/reference/older-entry-points.md has its rules and the migration.
 * @param url the URL of a `handler`, or `/v1/calls/POOL` at a gateway
 */
export function connect<H extends object>(url: string | URL, options: PageOptions = {}): Pool<H> {
  const rules = givenRules(options) ?? releasedPageRules;
  const href = url instanceof URL ? url.href : url;
  rules.checkConnect(href, options);
  const target: Target = {
    url: href.replace(/\/$/, ''),
    rules,
    link: new PageLink(options),
    group: new CallGroup(),
    session: undefined,
    journals: new Map(),
  };
  // Only the caller can know what is served there.
  return proxyOf(target, href) as Pool<H>;
}

/**
 * Finds the session's call with steps that has not ended, for example because the page was reloaded during a payment. Until that call is
 * resumed or abandoned, other calls cannot change the session. A stream whose reader has stopped it does not count.
 *
 * This makes no request, but waits while a plain call of the session is running in any tab.
 * @throws TypeError if the argument is not a session
 * @throws CallError `unfinished` if the call came in a token, with `session({ from })`, which is encrypted. To resume it, call its method
 * with the same input. A session of the deprecated `connect` only warns.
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
 * if (open?.method === 'checkOut') console.log('Receipt:', await open.resume<string>());
 * ```
 */
export async function unfinished(session: Closable): Promise<ResumableCall | undefined> {
  const target = targetOf('unfinished', session);
  const holder = target.session;
  const endTurn = await holder.turn();
  endTurn();
  if (holder.hasUnknownJournal) target.rules.onUnknownJournal();
  const { call, leftAt } = holder.entry.head.steps ?? {};
  if (call === undefined || leftAt !== undefined) return undefined;
  const ageMs = call.startedAtMs === undefined ? undefined : Math.max(0, Date.now() - call.startedAtMs);
  const resume = (options?: CallOptions | null): unknown =>
    answerOf(new PageCall(target, { purpose: 'resume', call, holder }, options ?? {}), () =>
      warnOnce(
        `${call.method} is a stream, and stays unfinished until you read it: for await (const item of open.resume())`,
      ),
    );
  // These are not enumerable, because programs compare, print and clone the method and the input.
  return Object.defineProperties(
    { method: call.method, input: decodeText(call.input) },
    { ageMs: { value: ageMs, writable: true }, resume: { value: resume, writable: true } },
  ) as ResumableCall;
}

/**
 * Deletes a session from its storage, for example at a logout. Its open calls fail with `closed`, and the next call begins a new
 * session.
 *
 * An unfinished call is deleted too, although its steps may have had side effects, so check {@link unfinished} first.
 * @throws TypeError if the argument is not a session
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
  targetOf('clearSession', session).session.clear();
}

/** @param entryName the default name of a session's storage entry */
function proxyOf(target: Target, entryName: string): object {
  const own = {
    close() {
      target.group.close();
      return Promise.resolve();
    },
    session(options?: SessionOptions) {
      target.rules.checkSession(options);
      const session = new PageSession(entryName, options);
      return proxyOf({ ...target, group: new CallGroup(target.group), session }, entryName);
    },
    [getTarget]: () => target,
  };
  return new Proxy(own, {
    get(_, method): unknown {
      if (typeof method === 'symbol' || method in own || probedNames.test(method))
        return Reflect.get(own, method);
      return (input: unknown, options?: CallOptions | null) =>
        answerOf(new PageCall(target, { purpose: 'call', method, input }, options ?? {}));
    },
  });
}

function targetOf(caller: string, session: Closable): Target & { readonly session: PageSession } {
  const target = (Object(session) as { [getTarget]?: () => Target })[getTarget]?.();
  if (target?.session === undefined)
    throw new TypeError(`${caller}: expected a session. Pass the result of 'connect(url).session()'.`);
  return { ...target, session: target.session };
}
