import { once } from 'node:events';
import { type NetworkOptions, PoolUser, Registrar, preSharedKeyTls } from '@rserpool/pool';
import { jsonText, withSctpByDefault } from '@rserpool/pool/internal';
import { messageOf } from '@rserpool/runtime';
import { fractalPool, PingPongClient, serveFractal, servePingPong } from '@rserpool/services';
import { poolHandleText } from '@rserpool/wire';
import { type DemoOrder, orderVariable } from './demo-order.ts';
import { paint } from './painter.ts';

/*
 * The program of each process of the demo: a registrar, an element that answers pings and computes fractals, or a user
 * that asks for both. It prints what happens as JSON, leaves at SIGTERM, and exits at once when the demo has gone.
 */

type Order<Kind> = Extract<DemoOrder, { readonly kind: Kind }>;

/** Short timers keep the demo short. Real networks should use the defaults. */
const registrarTimers = {
  heartbeatCycleMs: 300,
  maxTimeLastHeardMs: 1000,
  maxTimeNoResponseMs: 500,
  takeoverRetryMs: 500,
  keepAliveIntervalMs: 500,
  keepAliveTimeoutMs: 1000,
  lostElementGraceMs: 500,
  reconnectMinMs: 100,
};

/** Also short, because SCTP notices only by its silence that a process was killed. */
const timing = { heartbeatIntervalMs: 500, heartbeatTimeoutMs: 2000 };

/** The last element must have room for the tiles of all users. */
const maxSessions = 24;
/** After each part of a tile, which takes a millisecond at most: people can follow, and processors stay idle. */
const pauseMs = 250;
/** An element that has no registrar after this time says so: a firewall may be in its way. */
const patienceMs = 5_000;

function report(event: string, fields: object = {}): void {
  process.stdout.write(`${jsonText({ event, ...fields })}\n`);
}

function networkOptions({ transport, keys, insecure }: DemoOrder): NetworkOptions {
  const options = { transport, timing, insecure, environment: false };
  if (keys === undefined) return withSctpByDefault(options);
  const key = Buffer.from(keys.tls, 'hex');
  return { ...options, tls: preSharedKeyTls({ identity: 'demo', key, keyOf: () => key }) };
}

async function runRegistrar(order: Order<'registrar'>, leaving: AbortSignal): Promise<void> {
  const registrar = await Registrar.start({
    ...networkOptions(order),
    registrarId: order.id,
    asap: order.asap,
    enrp: order.enrp,
    peers: order.peers,
    timers: registrarTimers,
  });
  const reportReady = (): void =>
    report('ready', { asap: registrar.asapAddresses, enrp: registrar.enrpAddresses });
  if (registrar.engine.phase === 'serving') reportReady();
  registrar.on('event', ({ type, ...fields }) => {
    if (type === 'serving') reportReady();
    // Each element is in two pools. The map shows one of them.
    if ('poolHandle' in fields && poolHandleText(fields.poolHandle) === fractalPool) report(type, fields);
  });
  if (!leaving.aborted) await once(leaving, 'abort');
  await registrar.stop();
}

async function runElement(order: Order<'element'>, leaving: AbortSignal): Promise<void> {
  const cookieKey = order.keys && Buffer.from(order.keys.cookies, 'hex');
  const options = {
    ...networkOptions(order),
    elementId: order.id,
    listen: order.listen,
    registrars: order.registrars,
    policy: { name: 'least-used', load: 0 },
    maxSessions,
    cookies: cookieKey && { keys: new Map([[1, cookieKey]]), sealingKeyId: 1 },
    signal: leaving,
    signals: false,
    timeoutMs: Infinity, // a visitor may have killed all registrars
  } as const;
  const impatience = setTimeout(() => report('no-registrar'), patienceMs);
  const elements = await Promise.all([servePingPong(options), serveFractal({ ...options, pauseMs })]);
  clearTimeout(impatience);
  report('ready');
  if (!leaving.aborted) await once(leaving, 'abort');
  await Promise.all(elements.map((element) => element.drain()));
}

async function runUser(order: Order<'user'>, leaving: AbortSignal): Promise<void> {
  // Without a cache, each tile goes to the element that has least to do at that moment.
  const user = new PoolUser({ ...networkOptions(order), registrars: order.registrars, staleCacheMs: 0 });
  const client = new PingPongClient({
    user,
    intervalMs: order.pingIntervalMs,
    silenceTimeoutMs: 1_000,
    session: { deadlineMs: Infinity, waitForPool: true }, // a visitor may have killed all elements
  });
  // Each report has the counts, because the process can be killed at any moment.
  const counts = (): object => ({ ...client.summary, failovers: undefined, roundTripTimeMs: undefined });
  client.on('open', (elementId) => report('open', { elementId }));
  client.on('ping', () => report('pings', counts()));
  client.on('answer', (answer) => report('answer', { ...counts(), ...answer }));
  client.on('disconnect', () => report('disconnect'));
  client.on('failover', (failover) => report('failover', failover));
  leaving.addEventListener('abort', () => client.stop());
  const ping = async (): Promise<void> => {
    // A user that leaves while it waits for its first element has sent nothing.
    const run = await client.run().catch((error: unknown) => {
      if (!leaving.aborted) throw error;
    });
    report('pings', counts());
    if (run?.error === undefined) return;
    report('failure', { code: run.error.code });
    throw run.error;
  };
  // Both end without an error only when the user leaves.
  await Promise.all([ping(), paint({ ...order, user, report, signal: leaving })]);
  await user.close();
}

async function run(order: DemoOrder, leaving: AbortSignal): Promise<void> {
  if (order.kind === 'registrar') await runRegistrar(order, leaving);
  else if (order.kind === 'element') await runElement(order, leaving);
  else await runUser(order, leaving);
}

const leaving = new AbortController();
process.on('SIGTERM', () => leaving.abort());
process.stdout.on('error', () => process.exit());
process.stdin.on('error', () => process.exit());
process.stdin.on('end', () => process.exit()).resume();
try {
  await run(JSON.parse(process.env[orderVariable] ?? '') as DemoOrder, leaving.signal); // from our own parent
} catch (error) {
  process.stderr.write(`${messageOf(error)}\n`);
  process.exitCode = 1;
}
process.stdout.write('', () => process.exit());
