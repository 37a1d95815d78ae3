import { ErrorCode, RSerPoolError } from '@rserpool/pool';
import { consoleLog, guardedLog, isEmptyGuard } from '@rserpool/pool/internal';
import type { Given } from '@rserpool/pool/internal';
import { NodeHost } from '@rserpool/transport';
import type { ApiTag } from '../calls/api-tag.ts';
import { backgroundContext } from '../calls/background-context.ts';
import { checkEntryOptions, invalid } from '../calls/entry-options.ts';
import { holderPartsOf } from '../named/store.ts';
import { Handlers } from '../server/handlers.ts';
import { schedulerOf } from '../server/scheduler-of.ts';
import type {
  Checked,
  CheckedOptions,
  ContextOf,
  ServedApi,
  StrictlyChecked,
} from '../server/serve-types.ts';
import { StateKeys, digest } from '../server/state-keys.ts';
import { journalCiphers } from '../steps/journal-ciphers.ts';
import { Callers } from './callers.ts';
import { handlerChecks, pageMethodsOf } from './handler-options.ts';
import type { HandlerOptions } from './handler-options.ts';
import { localClient } from './local-pool.ts';
import { readOrigin } from './origins.ts';
import { PageRelay } from './page-relay.ts';
import { RouteDrain } from './route-drain.ts';
import { type RouteSessions, routeSessions } from './route-sessions.ts';
import { webRoute } from './web-route.ts';

/** What `handler` returns. `connect<typeof route>` has the chosen methods. */
export interface RouteHandler<Api = unknown> {
  /** Handles one HTTP request of the browser client. */
  (request: Request): Promise<Response>;
  /**
   * Shuts the route down gracefully, for good. It sends new calls to other instances. Running calls get four fifths of the time to finish,
   * and streams half; then their pages continue them elsewhere. By default, SIGTERM starts a drain; a call of this method takes it over.
   * The HTTP server and its other routes are not affected.
   * @param timeoutMs The limit for the whole drain. Default: the option `drainTimeoutMs`.
   * @returns a promise that resolves when the route's responses and steps have ended, or at the limit
   * @throws RSerPoolError `invalid-argument` if `timeoutMs` is negative or not a number
   */
  drain(timeoutMs?: number): Promise<void>;
  /** Does not exist. @internal */
  readonly '~api'?: ApiTag<Api>;
}

/**
 * Creates a Fetch API route that serves a class or an object to `rserpool/rpc/browser`, without a registrar or a gateway. The last segment
 * of a request's path names the method. For `node:http`, Express or Fastify, wrap the route in {@link nodeListener}.
 *
 * The browser holds the session state and the journal, encrypted, so any instance of the application can resume a call. The instances
 * need only the same state key, from the option `key` or RSERPOOL_KEY. Each call changes the state at most once, but **handlers run at
 * least once**, so put side effects into `call.step`, and pass the step's idempotency key. With the option `store`, the
 * application's database holds them instead, under the id that a page gives to `session({ id })`.
 *
 * By default, the route drains gracefully on SIGTERM, and the process then exits unless something else listens for that signal.
 *
 * The route does not authenticate callers or validate inputs by itself. Use the options `around`, `owner` and `inputs`.
 * @throws RSerPoolError `invalid-argument` for an invalid or unknown option, or a class whose fields are not plain data. A missing state key
 * does not throw, since a build may run without secrets; requests then fail with `no-key`.
 * @example
 * ```ts
 * // In Next.js: app/api/carts/[method]/route.ts
 * import { handler } from 'rserpool/rpc/handler';
 *
 * class Cart {
 *   skus: string[] = [];
 *
 *   add(sku: string) {
 *     return this.skus.push(sku);
 *   }
 * }
 *
 * export const POST = handler(Cart, { pool: 'carts', methods: ['add'] });
 * ```
 */
export function handler<H extends object, Options = unknown, Schemas = unknown, Exact = unknown>(
  handlers: H & Checked<H, Schemas, Exact>,
  options: CheckedOptions<HandlerOptions<H, ContextOf<H>>, H, Options, Schemas> &
    StrictlyChecked<Exact, Options>,
): RouteHandler<ServedApi<H, Options, Schemas>> &
  ('store' extends keyof Options ? RouteSessions<ServedApi<H, Options, Schemas>> : unknown) {
  const checked = checkEntryOptions<HandlerOptions<object, unknown>>('handler', options, handlerChecks, [
    'pool',
    'methods',
  ]);
  return routeOf(handlers, checked) as never; // only the caller's types say which methods its sessions have
}

/** A server, its client and a relay, all in this process. */
function routeOf(handlers: object, options: Given<HandlerOptions<object, unknown>>): RouteHandler {
  const { pool: name, store, origins = [], forwardHeaders = ['authorization', 'cookie'] } = options;
  const log = guardedLog(options.log ?? consoleLog);
  const host = backgroundContext(options).run(() => new NodeHost(log));
  const service = new Handlers(name, handlers, options, log);
  if (store !== undefined) checkFitsStore(service);
  const pageMethods = pageMethodsOf(service.methods, options);
  rejectEmptyKeyVariable(options);
  const keys = new StateKeys(name, options);
  const ciphers = journalCiphers(name, () => keys.keys.map(({ bytes }) => bytes));
  const allowedOrigins = origins.map(readOrigin);
  // A session or an owner scopes a page's key, so no header is part of it.
  const callers = new Callers({ forwardHeaders, callerHeaders: [] }, 'forwardHeaders');
  const client = localClient(name, {
    host,
    service,
    digest,
    ciphers,
    scheduler: schedulerOf(host, options),
    sealing: service.newState && keys,
    isRelayDraining: (): boolean => drain.hasBegun,
  });
  const holder = store && { ...holderPartsOf(client, name, store), pageMethods };
  const relay = new PageRelay(options, holder);
  const calls = holder?.calls ?? new Set();
  const drain = new RouteDrain({ host, relay, calls, work: service.steps.work }, options);
  const missingKeyAdvice = keys.isKeyless ? keys.advice : undefined;
  const session = routeSessions({ name, host, client, store, holder }, missingKeyAdvice);
  const route = webRoute({
    relay,
    pool: { name, host, client, logger: 'server' },
    callers,
    origins: allowedOrigins,
    hasOwners: service.hasOwners,
    missingKeyAdvice,
  });
  return Object.assign(route, { session, drain: (timeoutMs?: number) => drain.byApplication(timeoutMs) });
}

function checkFitsStore({ newState, hasOwners }: Handlers): void {
  if (newState === undefined)
    throw invalid(
      "handler: option 'store' is for a class, because an object has no session state. Remove it, or serve a class.",
    );
  if (!hasOwners)
    throw invalid(
      "handler: option 'store' needs the option 'owner', or anyone who knows a session's id could read and change it. Let 'owner' return the id of the user who is logged in.",
    );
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
