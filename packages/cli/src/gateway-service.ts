// What the commands proxy, dns and gateway have in common.
import { FollowedPool, GatewayMetrics } from '@rserpool/gateway';
import type { Balance, FollowOptions, ListenAddress, Listener, ListenOptions } from '@rserpool/gateway';
import { ErrorCode } from '@rserpool/pool';
import {
  type HostAndPort,
  type HttpRoute,
  type HttpServer,
  type MetricRegistry,
  parseHostAndPort,
  serveHttp,
  textAnswer,
} from '@rserpool/pool/internal';
import { ExitCode } from './exit-code.ts';
import { metricsRoute } from './metrics-route.ts';
import type { CommandContext } from './program/define-command.ts';
import { workerRole } from './reloading.ts';
import { flag, integer, parsed, type SettingValues, withDefault } from './settings/setting.ts';
import { clientOptions, clientSettings, serviceSettings } from './settings/shared-settings.ts';
import { clientPolicySettings, loadPolicies } from './settings/policy-settings.ts';

/** Reads `host:port`, or a port of 127.0.0.1. */
export function parsePort(text: string): HostAndPort {
  const address = parseHostAndPort(/^\d+$/.test(text) ? `:${text}` : text, { host: '127.0.0.1', port: -1 });
  if (address.port < 0 || /^(tcp|udp)$/.test(address.host))
    throw new Error(`expected a port or host:port, got '${text}'`);
  return address;
}

/** As {@link parsePort}, or the path of a Unix socket. */
export function parseListen(text: string): ListenAddress {
  return /^(unix:.|\.{0,2}\/)/.test(text) ? { path: text.replace(/^unix:/, '') } : parsePort(text);
}

export const metricsSetting = parsed('<address>', 'serve /metrics, /healthz and /readyz there', parsePort);

export const gatewaySettings = {
  maxConnections: withDefault(integer('<n>', 'refuse further clients', { min: 1 }), 16_384),
  metrics: metricsSetting,
  json: flag('print the addresses as JSON when ready'),
  ...clientSettings,
  ...clientPolicySettings,
  ...serviceSettings,
};

/** Serves {@link metricsSetting}. */
export function serveMetrics(
  at: HostAndPort,
  registry: MetricRegistry,
  isReady: () => boolean,
): Promise<HttpServer> {
  const routes = new Map<string, HttpRoute>([
    ['/metrics', metricsRoute(registry)],
    ['/healthz', () => textAnswer(200, 'ok\n')],
    ['/readyz', () => (isReady() ? textAnswer(200, 'ready\n') : textAnswer(503, 'not ready\n'))],
  ]);
  return serveHttp({ ...at, exclusive: workerRole === undefined }, routes, [], '--metrics');
}

interface GatewayService {
  /** For the line that says where it listens. */
  readonly title: string;
  readonly following?: FollowOptions;
  readonly balance?: Balance;
  /** What to log if a pool has a custom policy that `--policy-module` has not loaded. */
  readonly missingPolicyText?: string;
  /** @param poolOf follows a pool until the command ends */
  start(poolOf: (name: string) => FollowedPool, options: Omit<ListenOptions, 'listen'>): Promise<Listener>;
}

/** Runs until it is interrupted. It may start before the registrars and the servers. */
export async function runGateway(
  { output, log, interruption }: CommandContext,
  values: SettingValues<typeof gatewaySettings>,
  service: GatewayService,
): Promise<number> {
  if (values.untilStdinEnds) interruption.followStandardInput();
  const policies = await loadPolicies(values);
  const options = { log, policies, ...clientOptions(values, 'connects'), ...service.following };
  const pools: FollowedPool[] = [];
  const poolOf = (name: string): FollowedPool => {
    const known = pools.find((each) => each.name === name);
    if (known !== undefined) return known;
    const pool = new FollowedPool(name, options, service.balance);
    if (service.missingPolicyText !== undefined) pool.warnOfMissingPolicy(service.missingPolicyText);
    pools.push(pool);
    return pool;
  };
  const metrics = new GatewayMetrics(pools);
  const isReady = (): boolean => !interruption.signal.aborted && pools.every(({ isKnown }) => isKnown);
  let listener: Listener | undefined;
  let http: HttpServer | undefined;
  let isReplaced = false as boolean;
  if (workerRole !== undefined)
    process.on('message', (message) => {
      isReplaced = message === 'replaced';
      interruption.abort('told to leave');
    });
  try {
    listener = await service.start(poolOf, { maxConnections: values.maxConnections, metrics, log });
    http = values.metrics && (await serveMetrics(values.metrics, metrics.registry, isReady));
    await Promise.race([Promise.all(pools.map(({ ready }) => ready)), interruption.wait()]);
    for (const { obstacle } of pools) if (mistakes.has(obstacle.code)) throw obstacle;
    if (values.json) output.json({ event: 'ready', address: listener.address, metrics: http?.address });
    else output.line(`${service.title} listens on ${listener.address}`);
    if (workerRole !== undefined) process.send?.('ready');
    await interruption.wait();
    log('info', 'leaving');
  } finally {
    if (isReplaced) await http?.close(); // probes are for the successor
    // A request that crosses the close of its idle connection is lost, and with a successor there is no hurry.
    await listener?.close(values.leaveLimit, isReplaced ? values.leaveLimit / 2 : 0);
    await Promise.all([http?.close(), ...pools.map((pool) => pool.close())]);
  }
  return ExitCode.ok;
}

/** Waiting does not cure these. */
const mistakes = new Set<ErrorCode>([ErrorCode.invalidArgument, ErrorCode.transportUnavailable]);
