import {
  AccessLogFile,
  followDefaults,
  type InsertedCookie,
  parseSticky,
  type Sticky,
} from '@rserpool/gateway';
import { startHttpProxy, startTcpProxy, startUdpProxy, StickyStateFile } from '@rserpool/gateway';
import { gatewaySettings, parseListen, runGateway } from '../gateway-service.ts';
import { defineCommand } from '../program/define-command.ts';
import { superviseWorkers, workerRole } from '../reloading.ts';
import { wrongOption } from '../settings/option-file.ts';
import {
  choice,
  duration,
  flag,
  parsed,
  text,
  texts,
  timerDuration,
  withDefault,
} from '../settings/setting.ts';
import { readStickySecret } from '../settings/sticky-secret.ts';

/** `rserpool proxy`: the proxy pool user, for clients that know nothing of RSerPool. */
export const proxyCommand = defineCommand({
  name: 'proxy',
  summary: 'open a local port or Unix socket that leads to the servers of a pool',
  arguments: [{ name: '<pool>', description: 'pool whose servers have joined with rserpool register' }],
  settings: {
    listen: parsed('<address>', 'port of 127.0.0.1, host:port, or unix:path (required)', parseListen),
    mode: withDefault(
      choice('<mode>', 'balance TCP connections, HTTP requests or UDP flows', ['tcp', 'http', 'udp']),
      'tcp',
    ),
    balance: withDefault(
      choice(
        '<rule>',
        "select by the pool's policy, or the server with the fewest of this proxy's clients for its weight; standby servers stay standbys",
        ['policy', 'least-connections'],
      ),
      'policy',
    ),
    sticky: parsed(
      '<by>',
      'keep each client at one server. insert[:NAME][; ATTRIBUTES] sets a cookie, and keeps logins. address, cookie:NAME and header:NAME hash what the client brings; weights and standby servers are respected',
      parseSticky,
    ),
    stickyKeyFile: text('<file>', 'the secret that --sticky insert needs, the same at all proxies of a pool'),
    reloadable: flag('on SIGHUP, start anew with the installed release and --config, and refuse no client'),
    connectTimeout: withDefault(
      timerDuration('<time>', 'try the next server after this time', { minMs: 1 }),
      followDefaults.connectTimeoutMs,
    ),
    timeout: withDefault(
      duration(
        '<time>',
        'how long to wait for an HTTP response, or to keep an idle UDP flow. A GET, HEAD, OPTIONS or TRACE that times out goes to one more server',
        { minMs: 1 },
      ),
      60_000,
    ),
    bodyTimeout: duration('<time>', 'how long an HTTP body may stall, or 0 for no limit; see below', {
      minMs: 0,
    }),
    drain: withDefault(
      timerDuration(
        '<seconds>',
        'reset connections this long after their server has left the pool, if another one serves or it was drained',
        { minMs: 0 },
      ),
      followDefaults.drainMs,
    ),
    accessLog: text(
      '<file>',
      'append a line of JSON for each request, connection or flow; - for standard output. While the disk is slow or full, 8 MiB of lines wait; further lines are dropped, and the log counts them',
    ),
    sendProxy: choice('<version>', 'send servers a PROXY protocol header', ['v1', 'v2']),
    acceptProxy: flag('require a PROXY protocol header from clients, and trust it'),
    trustForwarded: texts(
      '<network>',
      'load balancers whose X-Forwarded-* headers reach the servers, such as 203.0.113.0/24, in place of all private networks',
    ),
    ...gatewaySettings,
  },
  logLevel: 'info',
  isService: true,
  examples: [
    ['proxy Web --listen 8000 --mode http', 'then: curl http://127.0.0.1:8000/'],
    [
      'proxy Web --listen 8000 --mode http --sticky insert --sticky-key-file sticky.key',
      'a user stays at one server',
    ],
    ['proxy Database --listen unix:/tmp/.s.PGSQL.5432', 'then: psql --host /tmp'],
    ['proxy Resolvers --listen 5300 --mode udp', 'each client address and port stays with one server'],
  ],
  notes: [
    'A failed connect goes to the next server. Only idempotent HTTP requests are ever sent twice. While',
    'no registrar answers, the last known servers are used. On SIGTERM, open connections get',
    '--leave-limit to end.',
    '',
    'Without --body-timeout, a response may stall for 60s, or for a longer --timeout, and a server may',
    'pause for any time in a response without Content-Length. An upload may stall for --timeout, unless',
    '--body-timeout is above 0. Server-sent events and WebSockets may always be quiet. A client that',
    'reads very slowly counts as stalled, because the buffers of the system hide its progress: below',
    'about 5 kB/s on Linux, and at higher rates elsewhere.',
    '',
    '--mode http logs malformed requests and answers them with 400: two Host headers, bare line feeds, or',
    'a method that Node does not know.',
  ],
  async run(context, values, [name = '']) {
    const { listen, mode, sendProxy, acceptProxy, timeout: timeoutMs, bodyTimeout: bodyTimeoutMs } = values;
    if (listen === undefined)
      throw wrongOption('--listen', 'expected where to listen, such as --listen 8000');
    if (sendProxy !== undefined && mode !== 'tcp')
      throw wrongOption('--send-proxy', 'needs --mode tcp; --mode http sends X-Forwarded-For');
    if (acceptProxy && mode === 'udp') throw wrongOption('--accept-proxy', 'needs --mode tcp or http');
    const by = values.sticky?.by ?? 'address';
    if (by !== 'address' && mode !== 'http')
      throw wrongOption('--sticky', `a ${by === 'header' ? 'header' : 'cookie'} needs --mode http`);
    if (bodyTimeoutMs !== undefined && mode !== 'http')
      throw wrongOption('--body-timeout', 'needs --mode http');
    if (values.trustForwarded.length > 0 && mode !== 'http')
      throw wrongOption('--trust-forwarded', 'needs --mode http');
    const sticky = withSecret(values.sticky, values.stickyKeyFile);
    if (values.reloadable && mode === 'udp') throw wrongOption('--reloadable', 'needs --mode tcp or http');
    if (values.policyModule.length > 0 && values.balance !== 'policy')
      throw wrongOption('--policy-module', `--balance ${values.balance} would ignore it; omit one of them`);
    if (values.reloadable && workerRole === undefined) return superviseWorkers(context);
    const path = values.accessLog;
    const file = path === undefined || path === '-' ? undefined : await AccessLogFile.open(path, context.log);
    const accessLog = path === '-' ? (line: string) => context.output.line(line) : file?.write;
    return runGateway(context, values, {
      title: `${mode.toUpperCase()} proxy for pool ${name}`,
      following: { connectTimeoutMs: values.connectTimeout, drainMs: values.drain },
      balance: values.balance,
      async start(poolOf, common) {
        const pool = poolOf(name);
        // While no registrar answers, only the old worker knows the servers.
        if (workerRole === 'successor') await pool.ready;
        if (workerRole === 'successor' && pool.balancer.servers.length === 0) throw pool.obstacle;
        const { registrar, announce, scope, requireLabel } = values;
        const selection = { registrar, announce, scope, requireLabel };
        const stateFile = new StickyStateFile({ pool: name, selection, log: context.log });
        const options = {
          ...common,
          listen,
          sendProxy,
          acceptProxy,
          trustForwarded: values.trustForwarded.length > 0 ? values.trustForwarded : undefined,
          sticky: sticky?.by === 'insert' ? { ...sticky, stateFile } : sticky,
          timeoutMs,
          bodyTimeoutMs,
          accessLog,
        };
        if (mode === 'tcp') return startTcpProxy(pool, options);
        if (mode === 'http') return startHttpProxy(pool, options);
        if ('path' in listen) throw wrongOption('--listen', '--mode udp needs a port');
        return startUdpProxy(pool, { ...options, listen });
      },
    }).finally(() => file?.close());
  },
});

function withSecret(
  sticky: Sticky<InsertedCookie> | undefined,
  path: string | undefined,
): Sticky | undefined {
  if (sticky?.by !== 'insert') {
    if (path !== undefined) throw wrongOption('--sticky-key-file', 'needs --sticky insert');
    return sticky;
  }
  if (path === undefined)
    throw wrongOption(
      '--sticky',
      "insert needs --sticky-key-file, so that users keep their server when a proxy is replaced. Create the file once, as with 'openssl rand -hex 32 > sticky.key', and give it to all proxies of the pool",
    );
  return { ...sticky, secret: readStickySecret(path) };
}
