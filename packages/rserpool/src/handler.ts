// `rserpool/handler`: serves `rserpool/browser` from a route of the application, without a registrar or a gateway.
import { ErrorCode, RSerPoolError } from '@rserpool/pool';
import type { Log } from '@rserpool/pool';
import {
  check,
  checkOptions,
  consoleLog,
  guardedLog,
  isEmptyGuard,
  listOf,
  pick,
  poolName,
  text,
} from '@rserpool/pool/internal';
import type { Checks } from '@rserpool/pool/internal';
import { NodeHost } from '@rserpool/transport';
import type { ApiTag } from './calls/api-tag.ts';
import { backgroundContext } from './calls/background-context.ts';
import { strictRules } from './calls/call-rules.ts';
import { Handlers } from './calls/server/handlers.ts';
import { schedulerOf } from './calls/server/scheduler-of.ts';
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
  'adaptiveConcurrency',
  'memoryBudget',
  'maxStreams',
  'log',
  'environment',
] as const;

/** Options of {@link handler}. The options that it shares with `serve` have the same meaning. */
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

/** What {@link handler} returns. `connect<typeof route>` has the chosen methods. */
export interface RouteHandler<Api = unknown> {
  /** Handles one HTTP request of the browser client. */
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
  callerHeaders: listOf('names of headers', text),
} as Checks<HandlerOptions<object, unknown>>;

/**
 * Creates a Fetch API route that serves a class or an object to `rserpool/browser`, without a registrar or a gateway. The last segment
 * of a request's path names the method. For `node:http`, Express or Fastify, wrap the route in {@link nodeListener}.
 *
 * The browser holds the session state and the journal, encrypted, so any instance of the application can resume a call. The instances
 * need only the same state key, from the option `key` or RSERPOOL_KEY. Each call changes the state at most once, but **handlers run at
 * least once**, so put side effects into `call.step`, and pass the step's idempotency key.
 *
 * The route does not authenticate callers or validate inputs by itself. Use the options `around`, `owner` and `inputs`.
 * @throws RSerPoolError `invalid-argument` for an invalid option, or a class whose fields cannot be serialised. A missing state key does
 * not throw, since a build may run without secrets; requests then fail with `no-key`.
 * @example
 * ```ts
 * // In Next.js: app/api/carts/[method]/route.ts
 * import { handler } from 'rserpool/handler';
 *
 * class Cart {
 *   skus: string[] = [];
 *
 *   add(sku: string) {
 *     return this.skus.push(sku);
 *   }
 * }
 *
 * export const POST = handler(Cart, { pool: 'carts', methods: ['add'], unwind: true });
 * ```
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
  const { pool: name, origins = [] } = options;
  const log = guardedLog(options.log ?? consoleLog);
  const host = backgroundContext(options).run(() => new NodeHost(log));
  const service = new Handlers(name, handlers, options, log, strictRules);
  rejectEmptyKeyVariable(options);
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
    callers: callersOf(options, service, log),
    origins: origins.map(readOrigin),
    hasOwners: service.hasOwners,
    hasKey: !keys.isKeyless,
    memoryBudget: options.memoryBudget,
  });
}

/** The usual error for an empty variable advises removing it, but a handler cannot work without a key. */
function rejectEmptyKeyVariable({ key, environment }: HandlerOptions<object, unknown>): void {
  const readsVariable = key === undefined && environment !== false;
  if (readsVariable && isEmptyGuard('key', process.env['RSERPOOL_KEY']))
    throw new RSerPoolError(
      ErrorCode.invalidArgument,
      "RSERPOOL_KEY: expected a value, but it is empty. Make a key with 'openssl rand -hex 32', and give all instances the same one.",
    );
}

function callersOf(options: HandlerOptions<object, unknown>, service: Handlers, log: Log): Callers {
  const { pool, forwardHeaders = ['authorization', 'cookie'], callerHeaders } = options;
  if (service.hasOwners && (callerHeaders?.length ?? 0) > 0) {
    const text =
      "'callerHeaders' has no effect with 'owner', not even for visitors without an owner. Remove it, and let visitors use sessions or random keys.";
    log('warn', 'option ignored', { text, pool });
  }
  // A session already scopes its keys, so by default no header is part of them.
  const byDefault = service.newState === undefined ? undefined : [];
  return new Callers(
    { forwardHeaders, callerHeaders: callerHeaders ?? byDefault },
    {
      forwardHeaders: 'forwardHeaders',
      callerHeaders: 'callerHeaders',
      example: "callerHeaders: ['cookie:sid']",
    },
  );
}
