import { flag, noCompatibility, poolName } from '@rserpool/pool/internal';
import type { Checks, Given } from '@rserpool/pool/internal';
import { serveChecks as releasedChecks } from '../calls/server/serve-options.ts';
import type { ServeOptions as ReleasedServeOptions } from '../calls/server/serve-options.ts';
import type {
  Checked,
  CheckedOptions,
  ContextOf,
  PoolServer,
  ServedApi,
  StrictlyChecked,
} from '../calls/server/serve-types.ts';
import { startServer } from '../calls/server/serve.ts';
import type { ServerSetup } from '../calls/server/serve.ts';
import type { AfterDrain } from '../calls/server/signals.ts';
import { originOf } from '../calls/call-origin.ts';
import { checkEntryOptions } from '../calls/entry-options.ts';
import { withoutChecks } from './options.ts';
import type { DroppedOption, WithoutDroppedOptions } from '../calls/entry-options.ts';
import { rpcRules } from './rules.ts';
import { serviceChecks } from './service-options.ts';
import type { MethodOptions } from './service-options.ts';

/** Options of {@link serve}. Only `methods` is required. */
export interface ServeOptions<H = object, Context = never>
  extends
    MethodOptions,
    Omit<ReleasedServeOptions<H, Context>, DroppedOption | keyof MethodOptions | 'key' | 'signals'> {
  /**
   * The state key, which encrypts the cookies, tokens and journals that clients hold: 64 hexadecimal digits, as `openssl rand -hex 32`
   * prints them. All servers of the pool need the same state key. To replace it, give all servers `old,new`, then `new,old`, then `new`. A
   * server of a class does not start without one; a server of an object needs one only for steps. Default: RSERPOOL_KEY, or else the file
   * `state.key` of the credential.
   */
  readonly key?: string | undefined;
  /** The process signals on which the server drains; false for none. Default: `['SIGTERM']`. */
  readonly signals?: boolean | readonly NodeJS.Signals[] | undefined;
  /**
   * Whether the process exits once a signal has drained its servers. Pass `false` if the application ends the process itself. Pass `true` to
   * exit even if something else listens for the signal, as libraries such as signal-exit do; the exit does not wait for such a listener. If
   * the servers of a process differ, `false` wins. Default: Node's rule, so the process exits unless it has another listener for the signal.
   */
  readonly exitAfterDrain?: boolean | undefined;
}

type AnyServeOptions = ServeOptions<object, unknown>;

/** @internal */
export const serveChecks = {
  // The released checks also let these options of `PoolElement.register` pass.
  ...withoutChecks(releasedChecks as typeof releasedChecks & Record<ElementOption, unknown>, [
    'pool',
    'serve',
    'service',
    'cookies',
  ]),
  ...serviceChecks,
  exitAfterDrain: flag,
} satisfies Checks<AnyServeOptions> as Checks<AnyServeOptions>;
type ElementOption = 'pool' | 'serve' | 'service' | 'cookies';

/**
 * Serves the methods of a class or an object as a member of a pool. Resolves once a registrar has accepted the server. Clients call the
 * methods with `connect`.
 *
 * - With a class, each session has its own instance, whose fields are the session state. The client holds that state, encrypted, so it
 *   survives this server. A session's calls run in order. Each changes the state at most once, and one that throws changes nothing.
 * - With an object, there is no session state, and each call may go to a different server.
 *
 * **Handlers run at least once.** After a failover, a handler runs again on another server, possibly while the first run continues. Put
 * side effects into `call.step`, and pass the step's idempotency key. By default, the server drains gracefully on SIGTERM.
 * @throws RSerPoolError `invalid-argument` for an invalid or unknown option, a class whose fields are not plain data, or a class without a
 * state key. Also the errors of `PoolElement.register`, such as `no-registrar`.
 * @example
 * ```ts
 * import { serve } from 'rserpool/rpc';
 *
 * export class Cart {
 *   skus: string[] = [];
 *
 *   add(sku: string) {
 *     return this.skus.push(sku);
 *   }
 * }
 *
 * await serve('carts', Cart, { methods: ['add'] });
 * ```
 */
export async function serve<H extends object, Options = unknown, Schemas = unknown, Exact = unknown>(
  pool: string,
  handlers: H & Checked<H, Schemas, Exact>,
  options: CheckedOptions<ServeOptions<H, ContextOf<H>>, H, Options, Schemas, Exact> &
    StrictlyChecked<Exact, Options> &
    WithoutDroppedOptions,
): Promise<PoolServer<ServedApi<H, Options, Schemas>>> {
  poolName(pool, 'pool');
  const checked = checkEntryOptions<AnyServeOptions>('serve', options, serveChecks, ['methods']);
  return startServer(pool, handlers, { ...setupOf(checked), origin: originOf(serve) });
}

/** @internal */
export function setupOf({ exitAfterDrain, ...options }: Given<AnyServeOptions>): ServerSetup {
  return {
    options: { ...options, unwind: true, compatibility: noCompatibility },
    rules: rpcRules,
    afterDrain: afterDrainOf(exitAfterDrain),
  };
}

function afterDrainOf(exitAfterDrain: boolean | undefined): AfterDrain {
  if (exitAfterDrain === undefined) return 'exit-if-no-listener';
  return exitAfterDrain ? 'exit' : 'stay';
}
