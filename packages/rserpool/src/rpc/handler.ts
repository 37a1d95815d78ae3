// `rserpool/rpc/handler`: serves browser clients from a route of the application, without a registrar or a gateway.
import type {
  Checked,
  CheckedOptions,
  ContextOf,
  ServedApi,
  StrictlyChecked,
} from '../calls/server/serve-types.ts';
import { handlerChecks as releasedChecks } from '../relay/handler-options.ts';
import type { HandlerOptions as ReleasedHandlerOptions, RouteHandler } from '../relay/handler-options.ts';
import { routeOf } from '../relay/route-of.ts';
import { checkEntryOptions } from '../calls/entry-options.ts';
import type { DroppedOption, WithoutDroppedOptions } from '../calls/entry-options.ts';
import type { MethodOptions } from '../calls/server/serve-options.ts';

export type { Call } from '../calls/call-types.ts';
export type { ServerHook } from '../calls/hooks.ts';
export type { Step } from '../calls/server/steps/step-types.ts';
export { nodeListener } from '../relay/node-listener.ts';
export { CallError } from '../calls/public-call-error.ts';
export type { CallErrorHasNoSubclasses_UseCodeAndData } from '../calls/public-call-error.ts';
export { liveStream } from '../calls/server/live-stream.ts';
export type { RouteHandler };

/** Options of {@link handler}. The options that it shares with `serve` have the same meaning. */
export interface HandlerOptions<H = object, Context = never>
  extends
    MethodOptions,
    Omit<ReleasedHandlerOptions<H, Context>, DroppedOption | keyof MethodOptions | 'key'> {
  /**
   * The state key, which encrypts what browsers hold: 64 hexadecimal digits, as `openssl rand -hex 32` prints them. All instances need the
   * same one, and requests fail with 'no-key' without it. To replace it, deploy `old,new`, then `new,old`, then `new`. Default: RSERPOOL_KEY.
   */
  readonly key?: string | undefined;
}

type AnyHandlerOptions = HandlerOptions<object, unknown>;

const { strict: _strict, callerHeaders: _callerHeaders, ...handlerChecks } = releasedChecks;

/**
 * Creates a Fetch API route that serves a class or an object to `rserpool/rpc/browser`, without a registrar or a gateway. The last segment
 * of a request's path names the method. For `node:http`, Express or Fastify, wrap the route in {@link nodeListener}.
 *
 * The browser holds the session state and the journal, encrypted, so any instance of the application can resume a call. The instances
 * need only the same state key, from the option `key` or RSERPOOL_KEY. Each call changes the state at most once, but **handlers run at
 * least once**, so put side effects into `call.step`, and pass the step's idempotency key.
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
    StrictlyChecked<Exact, Options> &
    WithoutDroppedOptions,
): RouteHandler<ServedApi<H, Options, Schemas>> {
  const checked = checkEntryOptions<AnyHandlerOptions>('handler', options, handlerChecks, [
    'pool',
    'methods',
  ]);
  return routeOf(handlers, { ...checked, callerHeaders: [] }, 'session-or-owner');
}
