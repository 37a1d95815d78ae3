import { check, listOf, pick, poolName, text } from '@rserpool/pool/internal';
import type { Checks } from '@rserpool/pool/internal';
import type { ApiTag } from '../calls/api-tag.ts';
import { serveChecks } from '../calls/server/serve-options.ts';
import type { ServeOptions } from '../calls/server/serve-options.ts';

const ofServe = [
  'methods',
  'context',
  'inputs',
  'around',
  'owner',
  'mapItems',
  'once',
  'readAhead',
  'migrate',
  'key',
  'maxStateBytes',
  'maxTokenAgeMs',
  'maxConcurrentCalls',
  'maxQueuedCalls',
  'adaptiveConcurrency',
  'memoryBudget',
  'maxStreams',
  'log',
  'environment',
] as const;

/** Options of `handler`. The options that it shares with `serve` have the same meaning. */
export interface HandlerOptions<H = object, Context = never> extends Pick<
  ServeOptions<H, Context>,
  (typeof ofServe)[number]
> {
  /**
   * A name for the service. Session tokens are bound to it: a `handler` or `serve` accepts them only with the same pool name and state
   * key.
   */
  readonly pool: string;
  /** A handler is always strict. Default: true. */
  readonly strict?: true | undefined;
  /**
   * The origins that may call the route (CORS and CSRF checks), such as `https://shop.example`. Default: only the route's own origin,
   * provided that it uses HTTPS, localhost or an IP address.
   */
  readonly origins?: readonly string[] | undefined;
  /** Headers that hooks and handlers get as `call.meta['http.NAME']`. Default: `['authorization', 'cookie']`. */
  readonly forwardHeaders?: readonly string[] | undefined;
  /**
   * The headers, or cookies as `cookie:NAME`, that identify a caller: `['cookie:sid']`. Their values become part of each idempotency `key`
   * that a browser passes, so they must differ between users and stay the same in a retry. The handler warns once if a call with a key and
   * no session lacks one of them. With `[]`, no header counts, so keys must be unique among all users. Changing the list changes the keys.
   *
   * A class does not need this option, since its keys are scoped to the session. With `owner`, it has no effect. Default: none for a class;
   * for an object, `forwardHeaders` except request ids, traces and addresses, with a warning at the first key.
   */
  readonly callerHeaders?: readonly string[] | undefined;
}

/** What `handler` returns. `connect<typeof route>` has the chosen methods. */
export interface RouteHandler<Api = unknown> {
  /** Handles one HTTP request of the browser client. */
  (request: Request): Promise<Response>;
  /** Does not exist. @internal */
  readonly '~api'?: ApiTag<Api>;
}

export const handlerChecks = {
  ...pick(serveChecks, ofServe),
  pool: poolName,
  strict: check('true, since a handler is always strict', (value) => value === true),
  origins: listOf('origins', text),
  forwardHeaders: listOf('names of headers', text),
  callerHeaders: listOf('names of headers', text),
} as Checks<HandlerOptions<object, unknown>>;
