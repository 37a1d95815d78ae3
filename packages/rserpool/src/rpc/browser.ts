// `rserpool/rpc/browser`: calls from a web page, to a `handler` or through `rserpool gateway`. It needs only `fetch`, and a test keeps it small.
//
// All classes and page state come from '../browser.ts', which stays a file of its own in the package. So both entry points share them.
import { isPlainObject, meantName } from '@rserpool/core';
import { CallError as SharedCallError, connect as connectWithRules } from '../browser.ts';
import { isBuiltIn } from '../browser/built-in-storage.ts';
import {
  callOptionTypes,
  checkSignal,
  connectOptionTypes,
  sessionOptionTypes,
} from '../browser/check-options.ts';
import type { OptionTypes } from '../browser/check-options.ts';
import { queryText, rulesName, unknownJournalText } from '../browser/page-rules.ts';
import type { PageRules } from '../browser/page-rules.ts';
import { notAStream } from '../browser/protocol.ts';
import type { PageOptions, Pool } from './browser-types.ts';

export { clearSession, unfinished } from '../browser.ts';
export type {
  CallOptions,
  Closable,
  Methods,
  ResumableCall,
  Savable,
  SessionStore,
  UnfinishedCall,
} from '../browser/types.ts';
export type * from './browser-types.ts';

/** The error of a failed call, with its `code`, `message`, `data` and `done`. */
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
  /** The same as in the entry point `rserpool/browser`, so `instanceof` works with both. */
  readonly prototype: SharedCallError;
  /** Creates an error, for example for a test. */
  new (...args: ConstructorParameters<typeof SharedCallError>): CallErrorHasNoSubclasses_UseCodeAndData;
} = SharedCallError;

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
  if (typeof url !== 'string' && !(url instanceof URL))
    throw invalid(`connect: expected a URL, got ${typeof url}`);
  checkOptions('connect', options, connectOptionTypes);
  // Resending a healthy call to another instance would discard its run, and so run its `catch` blocks.
  const withRules = { ...options, maxResendBytes: options.maxResendBytes ?? 0, [rulesName]: rules };
  // oxlint-disable-next-line typescript/no-deprecated -- with these rules, it is this entry point
  return connectWithRules<H>(url, withRules);
}

const rules: PageRules = {
  checkConnect(url, { headers }) {
    if (/[?#]/.test(url)) throw invalid(queryText);
    if (typeof headers === 'object' && 'then' in Object(headers))
      throw invalid("the option 'headers' cannot be a promise. Pass a function, which may be async.");
  },

  checkSession(options = {}) {
    checkOptions('session', options, sessionOptionTypes);
    const { from, storage, name } = options;
    if (!storage) {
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
  },

  checkCall(_, options, isResume) {
    checkOptions('the call', options, callOptionTypes);
    checkSignal(options);
    const { key } = options as { key?: unknown };
    if (isResume && key !== undefined)
      throw invalid("'resume' keeps the call's key, so remove the option 'key'");
    if (key === '' || key === null) throw invalid("the option 'key' must be a string that is not empty");
  },

  instances: 'reject',

  onResultIterated(method) {
    throw new CallError('not-data', `${method}: ${notAStream}`, { done: Promise.resolve(true), method });
  },

  onUnknownJournal() {
    throw new CallError('unfinished', unknownJournalText, { done: Promise.resolve(undefined) });
  },
};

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
