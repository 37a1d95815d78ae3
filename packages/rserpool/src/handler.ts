// `rserpool/handler`: the released entry point for routes. It is frozen; new programs import `rserpool/rpc/handler`.
import { checkOptions } from '@rserpool/pool/internal';
import { strictRules } from './calls/call-rules.ts';
import type {
  Checked,
  CheckedOptions,
  ContextOf,
  ServedApi,
  StrictlyChecked,
} from './calls/server/serve-types.ts';
import { handlerChecks } from './relay/handler-options.ts';
import type { HandlerOptions, RouteHandler } from './relay/handler-options.ts';
import { routeOf } from './relay/route-of.ts';

export { CallError } from './calls/call-error.ts';
export type { Call } from './calls/call-types.ts';
export type { HandlerOptions, RouteHandler } from './relay/handler-options.ts';
export { nodeListener } from './relay/node-listener.ts';

/**
 * Creates a Fetch API route that serves a class or an object to a browser client, by the rules of release 0.5.
 * @deprecated Import `handler` from 'rserpool/rpc/handler', which rejects mistakes that this one accepts. This function keeps working;
 * docs/reference/older-entry-points.md has its rules and the migration.
 * @throws RSerPoolError `invalid-argument` for an invalid option, or a class whose fields cannot be serialised
 */
export function handler<H extends object, Options = unknown, Schemas = unknown, Exact = unknown>(
  handlers: H & Checked<H, Schemas, Exact>,
  options: CheckedOptions<HandlerOptions<H, ContextOf<H>>, H, Options, Schemas, Exact> &
    StrictlyChecked<Exact, Options>,
): RouteHandler<ServedApi<H, Options, Schemas>> {
  const checked = checkOptions<HandlerOptions<object, unknown>>('handler', options, handlerChecks, [
    'pool',
    'methods',
  ]);
  return routeOf(handlers, checked, strictRules, 'headers');
}
