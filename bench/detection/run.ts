// How soon `kill -9` of a process is noticed by those who have an association with it, on every transport that this machine has. Real
// processes on loopback, default timers. One line of JSON for each kill: milliseconds from the signal, medians where there are
// several rounds; `ratio` is the time by that of TCP, where the kernel reports the death.
import { once } from 'node:events';
import { PoolElement, PoolUser, RSerPoolError, Registrar } from 'rserpool';
import type { TransportName } from 'rserpool';
import { BenchProcess } from '../bench-process.ts';
import { median } from '../measures.ts';
import { networkOptions } from './network.ts';
import type { VictimOptions } from './victim.ts';

type Times = Readonly<Record<string, number>>;

const rounds = process.argv.includes('--short') ? 1 : 3;
const transports: readonly TransportName[] = ['tcp', 'tls', 'sctp-udp', 'sctp-kernel'];
const pauseMs = 1_000;

interface Victim {
  readonly id: number;
  readonly address: string;
  readonly process: BenchProcess;
}

/** A registrar or an element in its own process, serving. */
async function startVictim(options: VictimOptions): Promise<Victim> {
  const process = new BenchProcess(new URL('./victim.ts', import.meta.url), [JSON.stringify(options)]);
  return { process, ...(await process.next<Omit<Victim, 'process'>>()) };
}

/** An element dies while its user is idle, sends all the time, or waits for a reply. */
async function killElement(transport: TransportName, load: 'idle' | 'busy' | 'waiting'): Promise<Times> {
  const network = networkOptions(transport);
  const registrar = await Registrar.start({ ...network, asap: '127.0.0.1:0', enrp: '127.0.0.1:0' });
  const registrars = [registrar.asapAddress];
  const start = (): Promise<Victim> => startVictim({ role: 'element', transport, registrars });
  const elements = await Promise.all([start(), start()]);
  const user = new PoolUser({ ...network, registrars });
  const session = await user.openSession('Pool', { commits: false });
  const sending = setInterval(() => void (load === 'busy' && session.send('echo')), 5);
  if (load === 'waiting') await session.send('wait');
  void (async () => {
    for await (const reply of session) reply.text();
  })();
  await new Promise((resolve) => setTimeout(resolve, pauseMs));
  const victim = elements.find(({ id }) => id === session.state.element?.elementId);
  const disconnected = once(session, 'disconnect').then(() => performance.now());
  const failedOver = once(session, 'failover').then(() => performance.now());
  const removed = eventOf(registrar, 'removed');
  const killedAtMs = victim?.process.kill() ?? NaN;
  const times = {
    userNoticedMs: (await disconnected) - killedAtMs,
    failedOverMs: (await failedOver) - killedAtMs,
    removedMs: (await removed) - killedAtMs,
  };
  clearInterval(sending);
  await session.close();
  await user.close();
  for (const element of elements) element.process.kill();
  await registrar.stop();
  return times;
}

/** The registrar of an element dies. There is a second that the element knows, and a third to see what registrars do. */
async function killRegistrar(transport: TransportName): Promise<Times> {
  const network = networkOptions(transport);
  const peer = await Registrar.start({ ...network, asap: '127.0.0.1:0', enrp: '127.0.0.1:0' });
  const start = (): Promise<Victim> =>
    startVictim({ role: 'registrar', transport, peers: [peer.enrpAddress] });
  const registrars = await Promise.all([start(), start()]);
  const element = await PoolElement.register({
    ...network,
    registrars: registrars.map(({ address }) => address),
    pool: 'Pool',
    commits: false,
    serve: () => undefined,
  });
  await new Promise((resolve) => setTimeout(resolve, pauseMs));
  const lost = eventOf(element, 'home-lost');
  const registered = eventOf(element, 'registered');
  const peerDown = eventOf(peer, 'peer-down');
  const port = element.state.home?.port ?? NaN;
  const killedAtMs = registrars.find(({ address }) => address.endsWith(`:${port}`))?.process.kill() ?? NaN;
  const times = {
    elementNoticedMs: (await lost) - killedAtMs,
    registeredElsewhereMs: (await registered) - killedAtMs,
    peerDownMs: (await peerDown) - killedAtMs,
  };
  await element.abort();
  for (const registrar of registrars) registrar.process.kill();
  await peer.stop();
  return times;
}

/** @returns when the first event of the type comes */
function eventOf(source: Registrar | PoolElement, type: string): Promise<number> {
  return new Promise((resolve) => {
    source.on('event', (event: { readonly type: string }) => {
      if (event.type === type) resolve(performance.now());
    });
  });
}

const kills: Readonly<Record<string, (transport: TransportName) => Promise<Times>>> = {
  'element, user idle': (transport) => killElement(transport, 'idle'),
  'element, user busy': (transport) => killElement(transport, 'busy'),
  'element, user waits for a reply': (transport) => killElement(transport, 'waiting'),
  registrar: killRegistrar,
};

for (const [killed, kill] of Object.entries(kills)) {
  let floor: Times | undefined;
  for (const transport of transports) {
    try {
      const all: Times[] = [];
      for (let round = 0; round < rounds; round += 1) all.push(await kill(transport));
      const names = Object.keys(all[0] ?? {});
      const times = Object.fromEntries(
        names.map((name) => [name, Math.round(median(all.map((each) => each[name] ?? NaN)))]),
      );
      floor ??= times;
      const [first = ''] = names;
      const ratio = Number(((times[first] ?? NaN) / (floor[first] ?? NaN)).toFixed(1));
      console.log(JSON.stringify({ bench: 'detection', killed, transport, ...times, ratio }));
    } catch (error) {
      if (!(error instanceof RSerPoolError) || error.code !== 'transport-unavailable') throw error;
      console.log(JSON.stringify({ bench: 'detection', killed, transport, skipped: error.message }));
    }
  }
}
process.exit(); // what was killed on purpose would be missed for a while
