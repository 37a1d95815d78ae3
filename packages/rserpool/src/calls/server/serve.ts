import { CallServer } from '@rserpool/call-engine';
import type { CallScheduler, CallServerOptions } from '@rserpool/call-engine';
import { NodeHost, PoolElement } from '@rserpool/pool';
import type { Log, PoolElementOptions, ServedSession } from '@rserpool/pool';
import {
  checkOptions,
  consoleLog,
  elementVariables,
  guarded,
  guardedLog,
  pick,
  poolElementChecks,
  poolName,
  serverLabels,
  userOfEquals,
  withClientEnvironment,
  wrongArgument,
} from '@rserpool/pool/internal';
import type { Given, LayerReports } from '@rserpool/pool/internal';
import { AsyncContext } from '@rserpool/transport';
import { callRulesOf } from '../../compatibility/call-table.ts';
import { CallMetrics } from './call-metrics.ts';
import { busyMeter, reportLoad, shareSessions } from './balance.ts';
import { originOf } from '../call-origin.ts';
import type { Origin } from '../call-origin.ts';
import { strictRules } from '../call-rules.ts';
import type { CallRules } from '../call-rules.ts';
import { callLayer } from './call-layer.ts';
import { Handlers } from './handlers.ts';
import { schedulerOf } from './scheduler-of.ts';
import { replacingReloaded } from '../hot-reload.ts';
import { serveChecks } from './serve-options.ts';
import type { ServeOptions } from './serve-options.ts';
import type { Checked, CheckedOptions, ContextOf, PoolServer, ServedApi } from './serve-types.ts';
import { drainOn } from './signals.ts';
import type { AfterDrain, Shutdown } from './signals.ts';
import { StateKeys, digest, guardKeyless } from './state-keys.ts';
import { journalCiphers } from './steps/journal-ciphers.ts';
import type { StepTestOptions } from './steps/test-checks.ts';

/**
 * By default, a new session goes to the server with the least to do. Calls without a state are too many for that: between two reports, all
 * would go to the same one. So chance decides, and favours idle servers.
 */
const policies = {
  sessions: { name: 'least-used-degradation', load: 0, degradation: 0 },
  calls: { name: 'randomized-least-used', load: 0 },
} as const;

/**
 * Serves the methods of a class or an object as a member of a pool, by the rules of release 0.5.
 * @deprecated Import `serve` from 'rserpool/rpc', which rejects mistakes that this one accepts. This function keeps working;
 * docs/reference/older-entry-points.md has its rules and the migration.
 * @throws RSerPoolError `invalid-argument` for an invalid option or handler, and the errors of {@link PoolElement.register}
 */
export async function serve<H extends object, Options = unknown, Schemas = unknown, Exact = unknown>(
  pool: string,
  handlers: H & Checked<H, Schemas, Exact>,
  options: CheckedOptions<ServeOptions<H, ContextOf<H>>, H, Options, Schemas, Exact> = {},
): Promise<PoolServer<ServedApi<H, Options, Schemas>>> {
  // oxlint-disable-next-line typescript/no-deprecated -- it only finds its caller
  return startServer(pool, handlers, { ...releasedSetup(pool, options), origin: originOf(serve) });
}

/** How an entry point wants its server to run. @internal */
export interface ServerSetup {
  readonly options: Given<ServeOptions<object, unknown>>;
  readonly rules: CallRules;
  readonly afterDrain: AfterDrain;
  /** Defined in a test, where calls with steps are replayed, and each session may be sent to another server after each call. */
  readonly testing?: StepTestOptions & { readonly movesSessions: boolean };
  /** Without it, no reload replaces the server. */
  readonly origin?: Origin;
}

/** Checks the arguments of {@link serve}. @throws RSerPoolError invalid-argument @internal */
export function releasedSetup(pool: string, given: ServeOptions<object, unknown>): ServerSetup {
  poolName(pool, 'pool');
  const options = checkOptions<typeof given>('serve', given, serveChecks);
  const rules = options.strict === true ? strictRules : callRulesOf(options);
  return { options, rules, afterDrain: 'exit-if-listeners-are-polite' };
}

/** @internal */
export async function startServer(
  pool: string,
  handlers: object,
  { options, rules, afterDrain, testing, origin }: ServerSetup,
): Promise<PoolElement> {
  const startupContext = AsyncContext.capture();
  const { signals = true, drainTimeoutMs = 10_000 } = options;
  const log = guardedLog(options.log ?? consoleLog);
  const service = new Handlers(pool, handlers, options, log, rules, testing);
  const hasState = service.newState !== undefined;
  const host = new NodeHost(log);
  const scheduler = schedulerOf(host, options);
  const sealing = hasState ? new StateKeys(pool, options) : undefined;
  let keys = sealing;
  let needsKey = !rules.allowsKeylessLoopback;
  if (needsKey && sealing?.isKeyless === true) guardKeyless(pool, false, log, sealing.advice);
  // An object needs no key until its first step.
  const ciphers = journalCiphers(pool, () => {
    keys ??= new StateKeys(pool, options);
    if (keys.isKeyless && needsKey) guardKeyless(pool, false, log);
    return keys.keys.map(({ bytes }) => bytes);
  });
  const engine = {
    host,
    service,
    digest,
    scheduler,
    sealing,
    ciphers,
    maxVersion: rules.maxVersion,
    requestContext: () => startupContext,
  };
  const drainSignals = signals === true ? (['SIGTERM'] as const) : signals === false ? [] : signals;
  const shutdown = { timeoutMs: drainTimeoutMs, heedsSecond: rules.heedsSecondSignal, afterDrain, log };
  const started = new AbortController();
  const meter = new CallMetrics(service.methods);
  const hostName = serverLabels(withClientEnvironment(options, elementVariables).labels)['host'];
  const invitesComparison = !namesPolicy(options) && options.load === undefined;
  const elementOptions: PoolElementOptions = {
    policy: defaultPolicy(options, hasState),
    ...pick(options, Object.keys(poolElementChecks) as (keyof ServeOptions & keyof PoolElementOptions)[]),
    pool,
    log,
    cookies: 'plain', // the engine of calls seals them itself
    serve: (connection) =>
      serveCalls(connection, { ...engine, ...testing, meter, hostName, invitesComparison }, drainTimeoutMs),
  };
  const guard = (isOnlyHere: boolean): void => {
    needsKey ||= !isOnlyHere;
    if (sealing?.isKeyless === true) guardKeyless(pool, isOnlyHere, log, sealing.advice);
    if (options.methods === undefined) logExposedMethods(pool, service.methods, isOnlyHere, log);
  };
  const layer = callLayer(
    { service, scheduler, meter, rules },
    {
      onStateKey: guarded('state.key', (text: string) => keys?.renew(text), log),
      onWaiting: (waiting) => abortStartupOn(drainSignals, waiting, started.signal, shutdown),
      onJoined: (joined, reports) =>
        balance(joined, elementOptions, options, { reports, scheduler, hasState, log }),
    },
  );
  const register = (): Promise<PoolElement> =>
    PoolElement.registerGuarded(elementOptions, guard, undefined, layer);
  const starting = origin ? replacingReloaded(pool, origin, drainTimeoutMs, register) : register();
  const element = await starting.finally(() => started.abort());
  for (const signal of drainSignals) drainOn(signal, element, shutdown);
  return element;
}

function namesPolicy({ policy, policyModule }: Given<ServeOptions<object, unknown>>): boolean {
  return policy !== undefined || policyModule !== undefined;
}

/** @throws RSerPoolError invalid-argument for a `load` that no policy would get */
function defaultPolicy(
  { policyModule, load }: Given<ServeOptions<object, unknown>>,
  hasState: boolean,
): PoolElementOptions['policy'] {
  if (policyModule === undefined) return hasState ? policies.sessions : policies.calls;
  if (load === undefined) return undefined;
  throw wrongArgument('load', "nothing, since the report() of 'policyModule' replaces it", load);
}

/** With probes, a server waits for its registrar without limit, and the first process of a container ignores unhandled signals. */
function abortStartupOn(
  signals: readonly NodeJS.Signals[],
  startup: { abort(): void },
  started: AbortSignal,
  shutdown: Shutdown,
): void {
  const drain = (): Promise<void> => {
    startup.abort();
    return Promise.resolve();
  };
  for (const signal of signals)
    drainOn(signal, { signal: started, drain }, { ...shutdown, heedsSecond: true });
}

function logExposedMethods(pool: string, methods: readonly string[], isOnlyHere: boolean, log: Log): void {
  const text = `${methods.join(', ')}; choose them with the option 'methods'`;
  log(isOnlyHere ? 'info' : 'warn', 'every client can call', { text, pool });
}

function balance(
  element: PoolElement,
  elementOptions: PoolElementOptions,
  options: Given<ServeOptions<object, unknown>>,
  {
    reports,
    scheduler,
    hasState,
    log,
  }: { reports: LayerReports; scheduler: CallScheduler; hasState: boolean; log: Log },
): void {
  const { load, rebalanceIntervalMs: intervalMs = 10_000 } = options;
  const { pool } = elementOptions;
  if (options.policyModule !== undefined)
    scheduler[hasState ? 'onSessionsChange' : 'onCallsChange'] = () => reports.countChanged();
  // The values of a policy that the application has chosen are its own, unless it says how to get the load.
  if (load !== undefined || !namesPolicy(options))
    void reportLoad({
      element,
      reports,
      busy: guarded('load', load ?? busyMeter(), log),
      scheduler,
      hasState,
    });
  if (hasState && intervalMs < Infinity && 'load' in element.state.policy)
    void shareSessions({
      element,
      pool,
      user: userOfEquals(elementOptions),
      sessions: scheduler.sessions,
      intervalMs,
      log,
    });
}

function serveCalls(
  connection: ServedSession,
  options: CallServerOptions & { readonly sealing: StateKeys | undefined },
  drainTimeoutMs: number,
): void {
  connection.carry((engine) => {
    const server = new CallServer(engine, options);
    connection.hooks.onDrain = () => {
      delete connection.hooks.onDrain;
      server.leave(drainTimeoutMs / 2);
    };
    options.sealing?.servers.add(server);
    void connection.ended.then(() => options.sealing?.servers.delete(server));
    return server;
  });
}
