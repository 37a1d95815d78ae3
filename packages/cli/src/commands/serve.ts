import { PayloadProtocol } from '@rserpool/pool-engine';
import { type ComponentStatus, reportStatus, sessionsText, type StatusReporter } from '@rserpool/operations';
import { fromWirePolicy, type PoolElement } from '@rserpool/pool';
import { readVariable } from '@rserpool/pool/internal';
import { ComponentGroup, idText, parsePolicy, policySyntax } from '@rserpool/wire';
import {
  defaultMaxSessions,
  serveCharGen,
  serveDaytime,
  serveDiscard,
  serveEcho,
  serveFractal,
  servePingPong,
  type ServiceOptions,
} from '@rserpool/services';
import { ExitCode } from '../exit-code.ts';
import { shutDownWithin } from '../interruption.ts';
import { type CommandContext, defineCommand } from '../program/define-command.ts';
import { scriptingService, scriptingSettings } from '../run/scripting-service.ts';
import { cookieOptions, cookieSettings } from '../settings/cookie-settings.ts';
import {
  identifier,
  duration,
  flag,
  inGroup,
  integer,
  parsed,
  text,
  timerDuration,
  withDefault,
} from '../settings/setting.ts';
import { wrongOption } from '../settings/option-file.ts';
import type { SettingValues } from '../settings/setting.ts';
import {
  addressNotes,
  elementOptions,
  elementSettings,
  given,
  serviceSettings,
  statusReportSettings,
} from '../settings/shared-settings.ts';
import { servedPolicyModule } from '../settings/policy-settings.ts';
import { calcAppService, calcAppSettings } from './calcapp.ts';

const settings = {
  ...elementSettings,
  pool: text(
    '<handle>',
    'pool to join (default: EchoPool, DiscardPool, DaytimePool, CharGenPool, CalcAppPool, PingPongPool, FractalGeneratorPool or ScriptingPool)',
  ),
  policy: parsed(
    '<policy>',
    'how clients choose among the servers of the pool (default: round-robin, for scripting least-used-degradation)',
    (text) => fromWirePolicy(parsePolicy(text)),
  ),
  policyModule: text(
    '<file>',
    'JavaScript module with a custom policy, which the registrars have loaded; parameters follow as in ./mine.mjs:choices=2',
  ),
  listen: text(
    '<address>',
    'address for clients (default: a free port at the addresses that the registrar can reach)',
  ),
  advertise: text('<address>', 'behind port forwarding: address to tell clients instead of --listen'),
  maxSessions: withDefault(
    integer('<n>', 'maximum number of sessions; further clients go to other servers', { min: 1 }),
    defaultMaxSessions,
  ),
  ...scriptingSettings,
  ...calcAppSettings,
  leaveWhenIdle: timerDuration('<seconds>', 'stop when there was no session for this time', {
    minMs: 1,
    defaultText: 'never',
  }),
  exitAsSignalled: flag(
    'exit with 143 after SIGTERM and 130 after SIGINT instead of 0, so that a Kubernetes Job replaces the pod',
  ),
  json: flag('print one JSON object when ready and for each event'),
  ...serviceSettings,
  ...cookieSettings,
  ...inGroup('Monitoring', {
    probes: text(
      '<host:port>',
      'serve /metrics, /healthz and /readyz there; :9090 for all addresses (default: off)',
    ),
  }),
  ...statusReportSettings,
  ...inGroup('Advanced', {
    id: identifier('identifier of the server (default: random)'),
    life: duration('<time>', 'registration life', { minMs: 1000 }),
    idleTimeout: duration('<time>', 'disconnect clients that are silent for this long (default: never)', {
      minMs: 1,
    }),
    recommend: integer('<n>', 'tell clients this many other servers to use if this one fails (default: 0)', {
      min: 0,
    }),
    asapWorker: flag('keep the registration alive in a worker thread, even if the main thread blocks'),
    failAfter: integer(
      '<n>',
      'ping-pong, fractal: end each session after this many messages, to show a failover',
      {
        min: 1,
      },
    ),
  }),
};

type ServeSettings = SettingValues<typeof settings>;

/** The services that `rserpool serve` can run, by name. */
const services: Readonly<
  Record<string, (options: ServiceOptions, settings: ServeSettings) => Promise<PoolElement>>
> = {
  echo: (options) => serveEcho(options),
  discard: (options) => serveDiscard(options),
  daytime: (options) => serveDaytime(options),
  chargen: (options) => serveCharGen(options),
  calcapp: calcAppService,
  'ping-pong': (options, { failAfter }) =>
    servePingPong({ ...options, ...given({ failAfterReplies: failAfter }) }),
  fractal: (options, { failAfter }) =>
    serveFractal({ ...options, ...given({ failAfterMessages: failAfter }) }),
  scripting: scriptingService,
};

/** `rserpool serve`: runs a pool element until it is stopped. */
export const serveCommand = defineCommand({
  name: 'serve',
  summary: 'run a server that joins a pool',
  arguments: [{ name: '<service>', description: 'service to run', choices: Object.keys(services) }],
  settings,
  logLevel: 'info',
  isService: true,
  examples: [
    ['serve echo', 'join EchoPool through the registrar on this machine'],
    [
      'serve ping-pong --policy least-used --max-sessions 4',
      'clients choose the server with the fewest sessions',
    ],
    [
      'serve echo --registrar 10.1.1.1 --registrar 10.1.1.2 --listen 10.1.1.9:0 --credential keys/server',
      'use two registrars, and accept clients at this address',
    ],
    [
      'serve echo --listen sctp://10.1.1.9,10.2.1.9:0 --registrar sctp://10.1.1.1,10.2.1.1 --insecure',
      'use two networks: if one fails, associations continue over the other',
    ],
    [
      'serve ping-pong --cookie-keys pool-keys.txt',
      'encrypt state cookies; to make a key: echo 1:$(openssl rand -hex 32) > pool-keys.txt',
    ],
    [
      'serve echo --tls-certificate pe1.pem --tls-key pe1.key --tls-ca pool-ca.pem',
      'use TLS with clients and registrars',
    ],
    [
      'serve scripting --allow keys.txt',
      'run jobs that `rserpool run` sends; the file has the public SSH keys of those who may send some',
    ],
    ['serve echo --config echo.yaml', 'read options from a file, such as policy: weighted-round-robin:3'],
  ],
  notes: [
    ...addressNotes,
    '',
    'Policies (weights and priorities are integers, other parameters are fractions from 0 to 1):',
    ...policySyntax().map((form) => `  ${form}`),
  ],
  async run(context, values, [service = '']) {
    const { log, interruption } = context;
    const serve = services[service] ?? serveEcho; // commander has already rejected unknown names
    if (values.asapWorker && values.tlsPskFile !== undefined)
      throw wrongOption(
        '--asap-worker',
        'expected certificates, because pre-shared keys work in the main thread only',
      );
    const element = await serve(
      {
        log,
        ...elementOptions(values),
        // The library reads the variable itself, and goes on if the process that it was meant for has the port.
        probes: values.probes === readVariable('probes') ? undefined : values.probes,
        maxSessions: values.maxSessions,
        drainTimeoutMs: values.leaveLimit,
        signal: interruption.signal,
        timeoutMs: Infinity, // a service may start before its registrar
        asapIn: values.asapWorker ? 'worker' : 'main',
        ...given({
          pool: values.pool,
          policy: values.policy,
          policyModule: await servedPolicyModule(service, values, log),
          listen: values.listen,
          advertise: values.advertise === undefined ? undefined : { users: values.advertise },
          elementId: values.id,
          registrationLifeMs: values.life,
          cookies: cookieOptions(values),
          idleTimeoutMs: values.idleTimeout,
          recommend: values.recommend,
        }),
      },
      values,
    );
    const reporter = startReporter(element, service, values, context);
    announce(element, service, values, context);
    if (values.untilStdinEnds) interruption.followStandardInput();
    await Promise.race([interruption.wait(), idle(element, values.leaveWhenIdle)]);
    await shutDownWithin(values.leaveLimit, log, [
      () => element.drain(values.leaveLimit),
      async () => reporter?.stop(),
    ]);
    return (values.exitAsSignalled ? interruption.exitCode : undefined) ?? ExitCode.ok;
  },
});

/** Resolves when the element had no session for this time. */
function idle(element: PoolElement, afterMs: number | undefined): Promise<void> {
  return new Promise((resolve) => {
    if (afterMs === undefined) return;
    let sessions = 0;
    let timer = setTimeout(resolve, afterMs);
    element.on('session', (session) => {
      sessions++;
      clearTimeout(timer);
      session.on('end', () => {
        if (--sessions === 0) timer = setTimeout(resolve, afterMs);
      });
    });
  });
}

function announce(
  element: PoolElement,
  service: string,
  { json }: ServeSettings,
  { output, log }: CommandContext,
): void {
  const fields = { elementId: element.id, address: element.address, service, pid: process.pid };
  if (json) output.json({ event: 'ready', ...fields, probes: element.probesAddress });
  else output.line(`element ${idText(element.id)} ready: serves ${service} at ${element.address}`);
  element.on('event', (event) => {
    const { type, ...rest } = event;
    if (json) output.json({ event: type, elementId: element.id, ...rest });
    else log(type === 'registration-failing' ? 'warn' : 'debug', type, rest);
  });
  element.on('session', (session) => {
    log('debug', 'session', { peer: session.peer, sessions: element.sessions.size });
    session.on('end', (reason) => log('debug', 'session ended', { peer: session.peer, reason }));
  });
}

function startReporter(
  element: PoolElement,
  service: string,
  { statusServer, statusInterval, maxSessions }: ServeSettings,
  { log }: CommandContext,
): StatusReporter | undefined {
  if (statusServer === undefined) return undefined;
  const status = (): ComponentStatus => {
    const { home, homeRegistrarId: id } = element.state;
    return {
      text: `${service}: ${sessionsText(element.sessions.size)}`,
      workload: element.sessions.size / maxSessions,
      associations:
        home === undefined || id === undefined
          ? []
          : [{ group: 'registrar', id, protocol: home.protocol, payloadProtocolId: PayloadProtocol.asap }],
    };
  };
  const sender = { group: ComponentGroup.poolElement, object: BigInt(element.id) };
  return reportStatus({ server: statusServer, intervalMs: statusInterval, sender, log, status });
}
