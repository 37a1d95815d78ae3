// `rserpool/browser`: calls from a web page, to a `handler` or through `rserpool gateway`. It needs only `fetch`, and a test keeps it small.
import { decodeText } from '@rserpool/core';
import { PageCall } from './browser/page-call.ts';
import { PageLink } from './browser/page-link.ts';
import { PageSession } from './browser/page-session.ts';
import type {
  CallOptions,
  Closable,
  PageOptions,
  Pool,
  SessionOptions,
  UnfinishedCall,
} from './browser/types.ts';

export { CallError } from './browser/call-error.ts';
export type * from './browser/types.ts';

/** What `await`, JSON and frameworks look for on any object. */
const probedNames = /^(then$|toJSON$|\$\$|__|@@)/;
const sessionKey = Symbol();

/**
 * Gives access to the methods that the servers of a pool serve: `connect<typeof Cart>('/api/carts')`.
 * @param url leads to a `handler`, or to `/v1/calls/POOL` of any gateway
 */
export function connect<H extends object>(url: string, options: PageOptions = {}): Pool<H> {
  const pool = {
    url: url.replace(/\/$/, ''),
    link: new PageLink(options),
    shelf: new Map<string, PageSession>(),
  };
  const remote = (outer: readonly AbortSignal[], session?: PageSession): object => {
    const closing = new AbortController();
    const closings = [...outer, closing.signal];
    const own = {
      close() {
        closing.abort();
        return Promise.resolve();
      },
      session: (given?: SessionOptions) => remote(closings, new PageSession(url, given)),
      [sessionKey]: session,
    };
    return new Proxy(own, {
      get: (_, name): unknown =>
        typeof name === 'symbol' || name in own || probedNames.test(name)
          ? Reflect.get(own, name)
          : (input: unknown, given?: CallOptions) =>
              new PageCall({ ...pool, closings, session }, name, input, given).answer(),
    });
  };
  // Only the caller can know what is served there.
  return remote([]) as Pool<H>;
}

/** The session's call with steps that has not come to its end, for example because its page was reloaded. One that was stopped does not count. */
export async function unfinished(session: Closable): Promise<UnfinishedCall | undefined> {
  const own = Reflect.get(session, sessionKey) as PageSession | undefined;
  if (!own) throw new TypeError('unfinished: expected a session');
  (await own.turn())();
  const { call, leftAt } = own.entry.head.steps ?? {};
  return call && !leftAt ? { method: call.method, input: decodeText(call.input) } : undefined;
}
