import { followDefaults, startHttpProxy, startTcpProxy, startUdpProxy } from '@rserpool/gateway';
import { gatewaySettings, parseListen, runGateway } from '../gateway-service.ts';
import { defineCommand } from '../program/define-command.ts';
import { wrongOption } from '../settings/option-file.ts';
import { choice, duration, flag, parsed, withDefault } from '../settings/setting.ts';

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
    connectTimeout: withDefault(
      duration('<ms>', 'try the next server after this time', { minMs: 1 }),
      followDefaults.connectTimeoutMs,
    ),
    timeout: withDefault(
      duration('<ms>', 'how long to wait for an HTTP response, or to keep an idle UDP flow', { minMs: 1 }),
      60_000,
    ),
    drain: withDefault(
      duration('<seconds>', 'close connections this long after their server left the pool', { minMs: 0 }),
      followDefaults.drainMs,
    ),
    sendProxy: choice('<version>', 'send servers a PROXY protocol header', ['v1', 'v2']),
    acceptProxy: flag('require a PROXY protocol header from clients, and trust it'),
    ...gatewaySettings,
  },
  logLevel: 'info',
  isService: true,
  examples: [
    ['proxy Web --listen 8000 --mode http', 'then: curl http://127.0.0.1:8000/'],
    ['proxy Database --listen unix:/tmp/.s.PGSQL.5432', 'then: psql --host /tmp'],
    ['proxy Resolvers --listen 5300 --mode udp', 'each client address and port stays with one server'],
  ],
  notes: [
    'A failed connect goes to the next server. Only idempotent HTTP requests are ever sent twice.',
    'While no registrar answers, the last known servers are used.',
  ],
  run(context, values, [name = '']) {
    const { listen, mode, sendProxy, acceptProxy, timeout: timeoutMs } = values;
    if (listen === undefined)
      throw wrongOption('--listen', 'expected where to listen, such as --listen 8000');
    if (sendProxy !== undefined && mode !== 'tcp')
      throw wrongOption('--send-proxy', 'needs --mode tcp; --mode http sends X-Forwarded-For');
    if (acceptProxy && mode === 'udp') throw wrongOption('--accept-proxy', 'needs --mode tcp or http');
    return runGateway(context, values, {
      title: `${mode.toUpperCase()} proxy for pool ${name}`,
      following: { connectTimeoutMs: values.connectTimeout, drainMs: values.drain },
      start(poolOf, common) {
        const options = { ...common, listen, sendProxy, acceptProxy, timeoutMs };
        if (mode === 'tcp') return startTcpProxy(poolOf(name), options);
        if (mode === 'http') return startHttpProxy(poolOf(name), options);
        if ('path' in listen) throw wrongOption('--listen', '--mode udp needs a port');
        return startUdpProxy(poolOf(name), { ...options, listen });
      },
    });
  },
});
