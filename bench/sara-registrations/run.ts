// What registrations behind NAT do to the audio of calls, at a pair of dispatchers. It prints a line for each phase: calls alone; while the phones register
// (without audio); with registrations, of which some are refreshed; during a full garbage collection; when the active dispatcher is killed; and while a new standby copies them.
// `pauseMs` is the longest round trip of a packet, `ratio` that of calls alone divided by it. For the other figures, see dispatcher.ts.
// With `--tls-phones 10000`, phones on TLS take the place of those on UDP. The active dispatcher is killed and started again, and all phones reconnect at once;
// later they all vanish. `--priority` (as root) runs the dispatchers and callers ahead of other processes, as if the phones had other machines.
import { execFileSync } from 'node:child_process';
import { setPriority } from 'node:os';
import { setTimeout as sleep } from 'node:timers/promises';
import { parseArgs } from 'node:util';
import type { SaraDispatcherOptions } from '@rserpool/sara';
import { PoolElement, Registrar, silent } from 'rserpool';
import { freePorts } from '../../packages/testkit/src/free-ports.ts';
import { BenchProcess } from '../bench-process.ts';
import type { DispatcherReport } from './dispatcher.ts';
import { SipClient, host, openSocket } from './sip-client.ts';
import type { TalkersReport } from './talkers.ts';
import type { PhonesReport } from './tls-phones.ts';

if (process.platform !== 'linux') throw new Error('it reads CPU times from /proc, which only Linux has');
const { values } = parseArgs({
  options: {
    short: { type: 'boolean' },
    registrations: { type: 'string' },
    calls: { type: 'string' },
    'tls-phones': { type: 'string' },
    priority: { type: 'boolean' },
  },
});
const isShort = values.short === true;
const tlsPhones = Number(values['tls-phones'] ?? (isShort ? 20 : 0));
const registrations = Number(values.registrations ?? (isShort ? 500 : 100_000));
const calls = Number(values.calls ?? (isShort ? 5 : tlsPhones > 0 ? 20 : 200));
/** Long enough for a keep-alive to each phone. */
const steadyMs = isShort ? 300 : 21_000;
/** As if each phone registered every ten minutes. */
const refreshesPerSecond = registrations / 600;
const waitLimitMs = 120_000;

const certify = 'req -x509 -nodes -newkey rsa:2048 -subj /CN=sara.example -keyout -';
const pem = String(execFileSync('openssl', certify.split(' '), { stdio: 'pipe' }));
const [proxyPort = 0, tlsPort = 0, serverPort = 0, ...partnerPorts] = await freePorts(5);
const registrar = await Registrar.start({
  asap: `${host}:0`,
  enrp: `${host}:0`,
  transport: 'sctp-udp',
  log: silent,
});
const registrars = [registrar.asapAddress];
const [talkers, ...pair] = await Promise.all([
  start('talkers.ts', proxyPort, serverPort),
  startDispatcher(0),
  startDispatcher(1),
]);
await PoolElement.register({ registrars, pool: 'Sip', service: `udp:${host}:${serverPort}`, log: silent });
const nats = await Promise.all(
  Array.from({ length: 100 }, async () => new SipClient(await openSocket(), proxyPort)),
);
let alonePauseMs: number | undefined;

async function start(program: string, ...args: readonly (string | number)[]): Promise<BenchProcess> {
  const started = new BenchProcess(new URL(program, import.meta.url), args);
  await started.next();
  if (values.priority === true && program !== 'tls-phones.ts') setPriority(started.pid, -10); // on Linux, of its main thread
  return started;
}

function startDispatcher(index: number): Promise<BenchProcess> {
  const at = (whose: number): string => `tcp://${host}:${partnerPorts[whose] ?? 0}`;
  const options: SaraDispatcherOptions = {
    ...{ address: { host, port: proxyPort }, pool: 'Sip', user: { registrars }, admission: 'calls' },
    ...{ tlsPort, sipTls: { cert: pem, key: pem } },
    partner: { id: 1 + index, listen: at(index), address: at(1 - index) },
  };
  return start('dispatcher.ts', JSON.stringify(options));
}

async function until(what: string, isSo: () => Promise<boolean>): Promise<void> {
  const endMs = performance.now() + waitLimitMs;
  while (!(await isSo())) {
    if (performance.now() > endMs) throw new Error(`waited in vain until ${what}`);
    await sleep(100);
  }
}

/** Waits until one dispatcher serves, and the other is ready. @returns the index of the first */
async function untilReady(): Promise<number> {
  let active = -1;
  await until('the standby is ready', async () => {
    const reports = await Promise.all(pair.map((each) => each.ask<DispatcherReport>('look')));
    active = reports.findIndex(
      ({ isActive, isStandbyReady, servers }) => isActive && isStandbyReady && servers > 0,
    );
    return active >= 0;
  });
  return active;
}

async function register(phone: number): Promise<void> {
  await nats[phone % nats.length]?.ask('REGISTER', `+4930${1_000_000 + phone}`);
}

/** Prints what the active dispatcher and the callers have seen during some work. */
async function measure(phase: string, dispatcher: BenchProcess, work: () => Promise<unknown>): Promise<void> {
  await Promise.all([dispatcher.ask('reset'), talkers.ask('report')]);
  for (const nat of nats) nat.keepAlives = 0;
  const startMs = performance.now();
  await work();
  const seconds = (performance.now() - startMs) / 1_000;
  const { pauseMs, gapMs, sent, heard } = await talkers.ask<TalkersReport>('report');
  const { registrations, calls, turnCpuMs, collectorMs, load, heapMiB } =
    await dispatcher.ask<DispatcherReport>('look');
  alonePauseMs ??= pauseMs;
  const audio = heard === 0 ? {} : { pauseMs, gapMs, heardPart: heard / sent, ratio: alonePauseMs / pauseMs };
  const figures = Object.entries({ seconds, turnCpuMs, collectorMs, load, heapMiB, ...audio });
  const rounded = Object.fromEntries(figures.map(([name, value]) => [name, Number(value.toPrecision(3))]));
  const keepAlives = nats.reduce((sum, nat) => sum + nat.keepAlives, 0);
  console.log(
    JSON.stringify({ bench: 'sara-registrations', phase, registrations, calls, keepAlives, ...rounded }),
  );
}

const first = await untilReady();
const [active, standby] = first === 0 ? pair : [pair[1], pair[0]];
await talkers.ask({ calls });
await talkers.ask('talk');
await sleep(isShort ? 100 : 2_000); // compiles the code
await measure('calls alone', active, () => sleep(isShort ? 300 : 5_000));

async function measureUdpPhones(): Promise<void> {
  await talkers.ask('hush');
  await sleep(100);
  let registered = 0;
  const registerAll = async (): Promise<void> => {
    while (registered < registrations) await register(registered++);
  };
  await measure('registering', active, () => Promise.all(Array.from({ length: 8 }, registerAll)));

  await talkers.ask('talk');
  setInterval(() => void register(registered++ % registrations), 1_000 / refreshesPerSecond);
  await measure('registered', active, () => sleep(steadyMs));
  await measure('full collection', active, () => active.ask('collect').then(() => sleep(steadyMs / 4)));

  // A machine that stalls may have made them change roles.
  const killed = await untilReady();
  const successor = killed === first ? standby : active;
  await measure('takeover', successor, async () => {
    pair[killed]?.kill();
    await until('the successor has all registrations and calls', async () => {
      const report = await successor.ask<DispatcherReport>('look');
      return report.isActive && report.registrations === registrations && report.calls === calls;
    });
    await sleep(isShort ? 100 : 1_000);
  });
  await until(
    'all calls have audio',
    async () => (await talkers.ask<TalkersReport>('report')).callsHeard === calls,
  );
  pair[killed] = await startDispatcher(killed);
  await measure('copying', successor, untilReady);
}

async function measureTlsPhones(): Promise<void> {
  await talkers.ask('hush');
  const phones = await start('tls-phones.ts', proxyPort, tlsPort, tlsPhones, pem);
  const look = (): Promise<PhonesReport> => phones.ask<PhonesReport>('look');
  await until('all phones have registered', async () => (await look()).registered === tlsPhones);
  await talkers.ask('talk');
  await sleep(isShort ? 100 : 1_000);
  const killed = await untilReady();
  const successor = pair[killed === 0 ? 1 : 0];
  const takeoversOf = async (each: BenchProcess): Promise<number> =>
    (await each.ask<DispatcherReport>('look')).takeovers;
  const [before, { registrations }] = await Promise.all([takeoversOf(successor), look()]);
  const countTakeovers = async (phase: string): Promise<void> => {
    const takeovers = (await takeoversOf(pair[0])) + (await takeoversOf(pair[1])) - before;
    console.log(JSON.stringify({ bench: 'sara-registrations', phase, tlsPhones, takeovers }));
  };
  await measure('takeover with TLS phones', successor, async () => {
    pair[killed]?.kill();
    while ((await takeoversOf(successor)) === before) await sleep(5);
  });
  await measure('TLS phones reconnect', successor, async () => {
    pair[killed] = await startDispatcher(killed);
    await until('all phones have registered again', async () => {
      const report = await look();
      return report.registered === tlsPhones && report.registrations >= registrations + tlsPhones;
    });
    await untilReady();
  });
  await countTakeovers('TLS phones are back');
  await measure('TLS phones vanish', successor, async () => {
    phones.kill();
    await sleep(steadyMs / 4);
  });
  await countTakeovers('TLS phones are gone');
}

if (values['tls-phones'] === undefined) await measureUdpPhones();
if (tlsPhones > 0) await measureTlsPhones();
await Promise.all([talkers, ...pair].map((each) => each.stop()));
process.exit();
