// `rserpool/handler`: serves `rserpool/browser` from a route of the application, without a registrar or a gateway.
import type { ApiTag } from './calls/api-tag.ts';
import { backgroundContext } from './calls/background-context.ts';
import { strictRules } from './calls/call-rules.ts';
import { guardedLog } from './calls/guarded.ts';
import { Handlers } from './calls/server/handlers.ts';
import { schedulerOf } from './calls/server/serve.ts';
import { serveChecks } from './calls/server/serve-options.ts';
import type { ServeOptions } from './calls/server/serve-options.ts';
import type {
  Checked,
  CheckedOptions,
  ContextOf,
  ServedApi,
  StrictlyChecked,
} from './calls/server/serve-types.ts';
import { StateKeys, digest } from './calls/server/state-keys.ts';
import { journalCiphers } from './calls/server/steps/journal-ciphers.ts';
import { consoleLog } from './log.ts';
import { NodeHost } from './network/node-host.ts';
import { check, checkOptions, listOf, pick, poolName, text } from './options/check-options.ts';
import type { Checks } from './options/check-options.ts';
import { Callers } from './relay/callers.ts';
import { localClient } from './relay/local-pool.ts';
import { readOrigin } from './relay/origins.ts';
import { webRoute } from './relay/web-route.ts';

export { CallError } from './calls/call-error.ts';
export type { Call } from './calls/call-types.ts';
export { nodeListener } from './relay/node-listener.ts';

const ofServe = [
  'methods',
  'unwind',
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
  'maxStreams',
  'log',
  'environment',
] as const;

/** Options of {@link handler}. Those that `serve` has too mean the same. */
export interface HandlerOptions<H = object, Context = never> extends Pick<
  ServeOptions<H, Context>,
  (typeof ofServe)[number]
> {
  /** A name for the service. Tokens are bound to it, so they fit no other class, and open at a `serve` of this pool. */
  readonly pool: string;
  /** A handler is always strict. */
  readonly strict?: true | undefined;
  /** Pages that may call, such as `https://shop.example`. Default: only the route's own origin, with HTTPS, localhost or an IP address. */
  readonly origins?: readonly string[] | undefined;
  /** Headers that hooks and handlers get as `call.meta['http.NAME']`. Default: `['authorization', 'cookie']`. */
  readonly forwardHeaders?: readonly string[] | undefined;
}

/** What {@link handler} returns. `connect<typeof route>` has the chosen methods. */
export interface RouteHandler<Api = unknown> {
  (request: Request): Promise<Response>;
  /** Does not exist. @internal */
  readonly '~api'?: ApiTag<Api>;
}

const handlerChecks = {
  ...pick(serveChecks, ofServe),
  pool: poolName,
  strict: check('true, since a handler is always strict', (value) => value === true),
  origins: listOf('origins', text),
  forwardHeaders: listOf('names of headers', text),
} as Checks<HandlerOptions<object, unknown>>;

/**
 * Makes a route that serves a class or an object to `rserpool/browser`. The last segment of a request's path names the method. Instances of
 * the application share only the state key, and a call goes on at whichever of them the page reaches next.
 * @throws RSerPoolError invalid-argument. A missing key fails only requests, since a build may run without secrets.
 */
export function handler<H extends object, Options = unknown, Schemas = unknown, Exact = unknown>(
  handlers: H & Checked<H, Schemas, Exact>,
  options: CheckedOptions<HandlerOptions<H, ContextOf<H>>, H, Options, Schemas, Exact> &
    StrictlyChecked<Exact, Options>,
): RouteHandler<ServedApi<H, Options, Schemas>> {
  return routeOf(handlers, options);
}

function routeOf(
  handlers: object,
  given: HandlerOptions<object, unknown>,
): (request: Request) => Promise<Response> {
  const options = checkOptions('handler', given, handlerChecks, ['pool', 'methods']);
  const { pool: name, origins = [], forwardHeaders = ['authorization', 'cookie'] } = options;
  const log = guardedLog(options.log ?? consoleLog);
  const host = backgroundContext(options).run(() => new NodeHost(log));
  const service = new Handlers(name, handlers, options, log, strictRules);
  const keys = new StateKeys(name, options);
  const ciphers = journalCiphers(name, () => keys.keys.map(({ bytes }) => bytes));
  const client = localClient(name, {
    host,
    service,
    digest,
    ciphers,
    scheduler: schedulerOf(host, options),
    sealing: service.newState && keys,
  });
  return webRoute({
    pool: { name, host, client, rules: strictRules, logger: 'server', onSaved: () => undefined },
    // A session keeps its keys to itself, so a cookie that changes between two tries need not change them.
    callers: new Callers({ forwardHeaders }, service.newState === undefined),
    origins: origins.map(readOrigin),
    hasKey: !keys.isKeyless,
  });
}
