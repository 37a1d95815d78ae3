// The options of the browser client's `connect`, sessions and calls, and their checks. No option is ignored.
import { isPlainObject, meantName } from '@rserpool/pool-engine';
import { isBuiltIn } from './built-in-storage.ts';
import { CallError } from './call-error.ts';

/** Options of `connect`; all are optional. */
export interface PageOptions {
  /**
   * The timeout of calls that have no `timeoutMs` of their own, including retries. It restarts with each recorded step, and does not
   * apply to streams. Default 10,000.
   */
  readonly timeoutMs?: number | undefined;
  /**
   * A request is retried if nothing arrives for this time, unless the server confirms that a proxy is only buffering the response.
   * Default 5,000.
   */
  readonly silenceTimeoutMs?: number | undefined;
  /** HTTP headers to send. A function is called for each request, so it can refresh an access token. */
  readonly headers?: PageHeaders | (() => PageHeaders | Promise<PageHeaders>) | undefined;
  /** Makes the requests in place of the global `fetch`, for example with `credentials: 'include'`. */
  readonly fetch?: ((url: string, init: RequestInit) => Promise<Response>) | undefined;
  /** Called with `true` and the cause when a call has lost its connection and is retrying, and with `false` once no call is retrying. */
  readonly onReconnect?: ((isReconnecting: boolean, cause?: Error) => void) | undefined;
  /**
   * A call with steps fails with `unfinished` when this many requests are cut off without a new result or item, either each within a minute
   * or all after the same time. Drains do not count. Default 5.
   */
  readonly maxStepAttempts?: number | undefined;
  /**
   * Behind a load balancer, a call with steps searches for the instance that runs it. Up to this size of input, token and journal, it is
   * resent to any instance instead. That saves requests, but replays the handler and runs its `catch` blocks although nothing has failed.
   * Default 0.
   */
  readonly maxResendBytes?: number | undefined;
}

type PageHeaders = Readonly<Record<string, string>> | Headers;

/** A session that is persisted in the browser. */
export interface StoredSessionOptions {
  /**
   * Where the session is persisted, usually `localStorage`. All tabs and components that open the same entry share the session, and
   * removing the entry ends it. `sessionStorage` is rejected, because a duplicated tab would copy the session's idempotency keys.
   */
  readonly storage?: SessionStore | undefined;
  /** The name of the session's entry in `storage`. Default: the URL given to `connect`. */
  readonly name?: string | undefined;
}

/** A session that lives only as long as the page. */
export interface TokenSessionOptions {
  /** A session token from `save`, of this client or the Node client. It cannot be combined with `storage`. Default: a new session. */
  readonly from?: string | null | undefined;
}

/** A session that a `handler` keeps in its `store`. */
export interface NamedSessionOptions {
  /**
   * The session's name, such as a conversation's id. Every tab and device of its `owner` that opens this id shares the session. The first
   * user who changes it becomes the owner, so make it random, or check `call.meta['session.id']` in a hook.
   */
  readonly id: string;
}

/** Options of {@link Sessions.session} for a session that the page holds: a storage or a token, but not both. */
export type SessionOptions =
  | (StoredSessionOptions & Partial<Record<keyof TokenSessionOptions, undefined>>)
  | (TokenSessionOptions & Partial<Record<keyof StoredSessionOptions, undefined>>);

export type AnySessionOptions = StoredSessionOptions & TokenSessionOptions & Partial<NamedSessionOptions>;

/** The part of the Web Storage interface that a session uses. */
export interface SessionStore {
  /** Returns an entry's value, or null if there is no such entry. */
  getItem(name: string): string | null;
  /** Stores an entry. If this throws, for example because the storage is full, the call fails. */
  setItem(name: string, value: string): void;
  /** Removes an entry. Without this method, entries that are no longer needed are set to an empty string. */
  removeItem?(name: string): void;
}

/** Options of a call. */
export interface CallOptions {
  /**
   * The time limit for the whole call, after which it fails with 'timeout'. Default: the `timeoutMs` of `connect`; a stream has no
   * limit.
   */
  readonly timeoutMs?: number | undefined;
  /** Aborts the call. */
  readonly signal?: AbortSignal | undefined;
  /**
   * An idempotency key. Calls of one caller and session with the same key, method and input have the same `call.key`. A session that has
   * finished a call with this key and method refuses a repeat with 'duplicate-key'.
   */
  readonly key?: string | undefined;
}

/** The results of `typeof` that each option allows. */
type OptionTypes<Options> = Readonly<Record<keyof Options, readonly string[]>>;

const connectOptionTypes: OptionTypes<PageOptions> = {
  timeoutMs: ['number'],
  silenceTimeoutMs: ['number'],
  maxStepAttempts: ['number'],
  maxResendBytes: ['number'],
  headers: ['object', 'function'],
  fetch: ['function'],
  onReconnect: ['function'],
};
const sessionOptionTypes: OptionTypes<AnySessionOptions> = {
  from: ['string'],
  storage: ['object'],
  name: ['string'],
  id: ['string'],
};
const callOptionTypes: OptionTypes<CallOptions> = {
  timeoutMs: ['number'],
  signal: ['object'],
  key: ['string'],
};

/** @throws CallError invalid-argument */
export function checkConnect(url: string | URL, options: PageOptions): void {
  if (typeof url !== 'string' && !(url instanceof URL))
    throw invalid(`connect: expected a URL, got ${typeof url}`);
  checkOptions('connect', options, connectOptionTypes);
  if (/[?#]/.test(String(url)))
    throw invalid(
      "connect appends '/METHOD' to the URL, so the URL should have no query or fragment. Send such values in 'headers'.",
    );
  if (typeof options.headers === 'object' && 'then' in Object(options.headers))
    throw invalid("the option 'headers' cannot be a promise. Pass a function, which may be async.");
}

/** @throws CallError invalid-argument */
export function checkSession(options: AnySessionOptions): void {
  checkOptions('session', options, sessionOptionTypes);
  const { from, storage, name, id } = options;
  if (id !== undefined) {
    if (!id) throw invalid("session: the option 'id' must be a string that is not empty");
    if ((from ?? storage ?? name) !== undefined)
      throw invalid(
        "session: a session with an 'id' is kept in the handler's store. Remove 'from', 'storage' and 'name'.",
      );
  } else if (!storage) {
    if (name !== undefined && !('storage' in options))
      throw invalid("session: 'name' names an entry of 'storage'. Pass 'storage: localStorage' too.");
  } else if (typeof storage.getItem !== 'function' || typeof storage.setItem !== 'function')
    throw invalid("session: the option 'storage' must have 'getItem' and 'setItem', as localStorage has");
  else if (from !== undefined)
    throw invalid(
      "session: at each page load, 'from' would replace the session in 'storage' and its unfinished call. Pass only one of them.",
    );
  else if (isBuiltIn(storage, 'sessionStorage'))
    throw invalid(
      'session: a duplicated tab copies sessionStorage, and would share its idempotency keys. Use localStorage.',
    );
}

/** @throws CallError invalid-argument, or TypeError */
export function checkCall(options: CallOptions, isResume: boolean): void {
  checkOptions('the call', options, callOptionTypes);
  const { signal, key } = options as { signal?: Partial<AbortSignal> | null; key?: unknown };
  if (signal !== undefined && signal !== null && typeof signal.addEventListener !== 'function')
    throw new TypeError("the option 'signal' must be an AbortSignal, such as controller.signal");
  if (isResume && key !== undefined)
    throw invalid("'resume' keeps the call's key, so remove the option 'key'");
  if (key === '' || key === null) throw invalid("the option 'key' must be a string that is not empty");
}

/** An option that is undefined or null counts as absent. @param owner the function that has got the options */
function checkOptions(owner: string, options: unknown, types: OptionTypes<Record<string, unknown>>): void {
  if (!isPlainObject(options)) {
    const kind = Object.prototype.toString.call(options).slice('[object '.length, -1);
    const example = kind === 'AbortSignal' ? 'signal' : Object.keys(types)[0];
    throw invalid(`${owner} expects its options in a plain object, such as { ${example} }, got ${kind}`);
  }
  const known = new Map(Object.entries(types));
  for (const [name, value] of Object.entries(options)) {
    if (value === undefined) continue;
    const allowed = known.get(name);
    if (allowed === undefined) {
      const meant = meantName(name, [...known.keys()]);
      const advice =
        meant === undefined ? `its options are ${[...known.keys()].join(', ')}` : `did you mean '${meant}'?`;
      throw invalid(`${owner} has no option '${name}'; ${advice}`);
    }
    if (value !== null && !allowed.includes(typeof value))
      throw invalid(
        `the option '${name}' of ${owner} must be of type ${allowed.join(' or ')}, got ${typeof value}`,
      );
    if (typeof value === 'number' && !(value >= 0))
      throw invalid(`the option '${name}' of ${owner} must be a number from 0 on, got ${value}`);
  }
}

function invalid(text: string): CallError {
  return new CallError('invalid-argument', text);
}
