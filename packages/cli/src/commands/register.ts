import {
  checkTimeoutsMs,
  commandLoad,
  httpCheck,
  keepRegistered,
  machineLoad,
  serverCheck,
  ServerMonitor,
} from '@rserpool/gateway';
import { fromWirePolicy, type PoolElement } from '@rserpool/pool';
import { drainNewsMs, type ServerAddress } from '@rserpool/pool/internal';
import { parsePolicy } from '@rserpool/wire';
import { ExitCode } from '../exit-code.ts';
import { metricsSetting, serveMetrics } from '../gateway-service.ts';
import { shutDownWithin } from '../interruption.ts';
import { membershipPrinter } from '../output/membership.ts';
import { defineCommand } from '../program/define-command.ts';
import { wrongOption } from '../settings/option-file.ts';
import { customPolicyOf, customPolicySettings } from '../settings/register-policy.ts';
import {
  choice,
  duration,
  flag,
  integer,
  parsed,
  text,
  timerDuration,
  withDefault,
} from '../settings/setting.ts';
import {
  addressNotes,
  elementOptions,
  elementSettings,
  serviceSettings,
} from '../settings/shared-settings.ts';

/** `rserpool register`: makes a server that knows nothing of RSerPool a pool element, for as long as it works. */
export const registerCommand = defineCommand({
  name: 'register',
  summary: 'put a server that you already have into a pool, and take it out while it does not work',
  arguments: [
    { name: '<pool>', description: 'pool to join' },
    {
      name: '<server>',
      description: 'its protocol and port, such as tcp:8080 or udp:5060; on another machine, tcp:HOST:PORT',
    },
  ],
  settings: {
    check: text(
      '<command>',
      'shell command that succeeds while the server works. Give one for a UDP server on another host, whose port seems open when that host is dead (default: see whether the port is open; MySQL and MariaDB need a command)',
    ),
    checkHttp: text(
      '<path>',
      'path or URL whose status is 200 to 399 while the server works; certificates are not verified. A path is requested at the published address, with Host: 127.0.0.1:PORT unless <server> names a host',
    ),
    checkInterval: duration('<time>', 'time between two checks (default: 500ms; 1s with --check)', {
      minMs: 10,
    }),
    checkTimeout: duration(
      '<time>',
      'time after which a check counts as timed out; that only makes the server a last resort (default: 5s; 2s with --check-http)',
      { minMs: 10 },
    ),
    checkFailures: withDefault(
      integer(
        '<n>',
        'failed checks in a row that take the server out, or timeouts that make it a last resort',
        { min: 1 },
      ),
      2,
    ),
    checkSuccesses: withDefault(
      integer('<n>', 'passed checks in a row that put the server into its pool', { min: 1 }),
      1,
    ),
    drain: duration(
      '<seconds>',
      "the proxies' --drain, after which a drained server counts as idle whatever connections remain (default: wait for all connections; 30s where they cannot be seen)",
      { minMs: 0 },
    ),
    load: choice('<kind>', 'report the load of the whole host, even in a container', ['cpu', 'memory']),
    loadCommand: text(
      '<command>',
      'report the load that a shell command prints: 0.25, 25% or 5/20. If the command fails or takes 5s, the load is 100%',
    ),
    loadInterval: withDefault(
      timerDuration('<time>', 'time between two load reports', { minMs: 100 }),
      1_000,
    ),
    policy: parsed(
      '<policy>',
      'how clients choose among the servers of the pool (default: round-robin; with a load, randomized-least-used, since least-used sends all clients to one server between two reports)',
      (name) => fromWirePolicy(parsePolicy(name)),
    ),
    ...customPolicySettings,
    metrics: metricsSetting,
    json: flag('print one JSON object for each change'),
    ...elementSettings,
    ...serviceSettings,
  },
  logLevel: 'info',
  isService: true,
  examples: [
    ['register Web tcp:8080', 'clients reach it through: rserpool proxy Web --listen 8000'],
    ['register Web tcp:8080 --check-http /healthz --load cpu', 'busy machines get fewer clients'],
    ["register Database tcp:5432 --check 'pg_isready --quiet'", 'check with a command'],
    ['register Database tcp:db.example.com:5432', "another machine's server; needs the role 'advertise'"],
    [
      'register Phones udp:5060 --policy weighted-round-robin:3',
      'this server gets three times as many clients',
    ],
  ],
  notes: [
    'Checks go to the address that clients are told; a --check command finds it in RSERPOOL_SERVER_HOST',
    'and RSERPOOL_SERVER_PORT. To find that address, register connects to a TCP or UDP server when it',
    'joins the pool or changes its registrar, even with --check.',
    '',
    ...addressNotes,
  ],
  async run({ output, log, interruption }, values, [pool = '', service = '']) {
    const { check, checkHttp, load, loadCommand } = values;
    if (check !== undefined && checkHttp !== undefined)
      throw wrongOption('--check-http', 'cannot be combined with --check');
    if (load !== undefined && loadCommand !== undefined)
      throw wrongOption('--load-command', 'cannot be combined with --load');
    if (values.untilStdinEnds) interruption.followStandardInput();
    const { checkTimeout = checkHttp === undefined ? checkTimeoutsMs.other : checkTimeoutsMs.http } = values;
    let mistake: Error | undefined;
    const onMySql = (server: ServerAddress): void => {
      mistake = wrongOption('--check', mySqlAdvice(server));
      interruption.abort('the server needs --check');
    };
    const monitor = new ServerMonitor<ServerAddress>({
      pool,
      check: checkHttp === undefined ? serverCheck(service, check, onMySql) : httpCheck(service, checkHttp),
      load: loadCommand === undefined ? load && machineLoad(load) : commandLoad(loadCommand),
      policy: values.policy,
      customPolicy: await customPolicyOf(values, log),
      log,
    });
    const options = {
      ...elementOptions(values),
      pool,
      service,
      log,
      signal: interruption.signal,
      healthCheckIntervalMs: values.checkInterval ?? (check === undefined ? 500 : 1_000),
      healthCheckTimeoutMs: checkTimeout,
      healthCheckFailures: values.checkFailures,
      healthCheckSuccesses: values.checkSuccesses,
      drainTimeoutMs: values.drain === undefined ? undefined : values.drain + drainNewsMs,
      policy: await monitor.policy(),
    };
    let element: PoolElement | undefined;
    const isReady = (): boolean => element?.state.phase === 'registered';
    const http = values.metrics && (await serveMetrics(values.metrics, monitor.registry, isReady));
    try {
      const print = membershipPrinter(output, values.json, pool);
      element = await keepRegistered(
        options,
        { check: (server, signal) => monitor.check(server, signal) },
        print,
      );
      if (element !== undefined) {
        monitor.joined(element);
        void monitor.report(element, values.loadInterval);
      }
      await interruption.wait();
      await shutDownWithin(values.leaveLimit, log, [async () => element?.deregister(values.leaveLimit)]);
    } finally {
      await http?.close();
    }
    if (mistake !== undefined) throw mistake;
    return ExitCode.ok;
  },
});

function mySqlAdvice({ port }: ServerAddress): string {
  const example = `mysql --defaults-extra-file=check.cnf -h $RSERPOOL_SERVER_HOST -P ${port} -e "select 1"`;
  return `MySQL and MariaDB need a check that logs in, because they block a host after 100 connections without a login. Add --check '${example}', with the user and password in check.cnf`;
}
