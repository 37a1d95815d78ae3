import { randomInt } from 'node:crypto';
import { once } from 'node:events';
import { createServer } from 'node:net';
import { setTimeout as sleep } from 'node:timers/promises';
import { Registrar, silent } from '@rserpool/pool';
import { Phone } from '@rserpool/sara';
import type { PhoneCall } from '@rserpool/sara';
import { DemoProcess } from './demo-process.ts';

const host = '127.0.0.1';
const serverNames = ['1', '2', '3'];
const calmMs = 1_000;
/** Time to watch what a failure does. */
const watchMs = 2_500;

export interface SaraDemoOptions {
  readonly calls: number;
  readonly failure: 'kill' | 'hang';
  readonly tcp: boolean;
  readonly withoutReplication: boolean;
  readonly signal: AbortSignal;
  readonly progress: (text: string) => void;
}

/** What a failure did to a call. */
export interface CallRecord {
  readonly failure: string;
  readonly call: number;
  readonly server: string;
  readonly serverNow: string;
  readonly dialledAgain: boolean;
  readonly hasDeadServer: boolean;
  readonly silenceMs: number;
  readonly lostPackets: number;
}

/** @throws Error if a process does not start, or if the demo is interrupted */
export async function runSaraDemo(options: SaraDemoOptions): Promise<readonly CallRecord[]> {
  const demo = new SaraDemo(options);
  try {
    return await demo.run();
  } finally {
    await demo.end();
  }
}

class SaraDemo {
  readonly #options: SaraDemoOptions;
  readonly #processes: DemoProcess[] = [];
  readonly #records: CallRecord[] = [];
  /** Of our own, or another demo could take the ports of calls while one dispatcher hands them to the other. */
  readonly #mediaPorts: string;
  #registrar: Registrar | undefined;
  #phone: Phone | undefined;
  #ports: readonly number[] = [];

  constructor(options: SaraDemoOptions) {
    this.#options = options;
    const first = 20_000 + 1_000 * randomInt(12);
    this.#mediaPorts = `${first}-${first + 999}`;
  }

  async run(): Promise<readonly CallRecord[]> {
    const { calls, failure, tcp, withoutReplication, signal, progress } = this.#options;
    this.#registrar = await Registrar.start({
      asap: `${host}:0`,
      enrp: `${host}:0`,
      probes: false,
      log: silent,
    });
    this.#ports = await freePorts(3);
    const servers = new Map(
      serverNames.map((name) => [name, this.#start(`server ${name}`, ['answer', '--name', name])]),
    );
    await Promise.all([...servers.values()].map((server) => server.waitFor('ready', signal)));
    progress(`${servers.size} SIP servers are in the pool SipServers`);
    const first = this.#startDispatcher(1);
    await first.waitFor('active', signal);
    const second = withoutReplication ? undefined : this.#startDispatcher(2);
    await second?.waitFor('standby-ready', signal);

    const proxy = { host, port: this.#ports[0] ?? 0, ...(tcp && { transport: 'tcp' as const }) };
    const phone = (this.#phone = new Phone(host, proxy));
    for (let count = 0; count < calls; count++) await phone.dial();
    const callsOf = (name: string): readonly PhoneCall[] =>
      phone.calls.filter(({ server }) => server === name);
    const busiest = serverNames.reduce((one, other) =>
      callsOf(other).length > callsOf(one).length ? other : one,
    );
    await this.#watch(`SIGKILL to server ${busiest}`, callsOf(busiest), () =>
      servers.get(busiest)?.kill('SIGKILL'),
    );

    const signalName = failure === 'kill' ? 'SIGKILL' : 'SIGSTOP';
    await this.#watch(`${signalName} to ${first.name}`, [], () => {
      first.kill(signalName);
      if (withoutReplication) this.#startDispatcher(2);
    });
    if (second === undefined) return this.#records;
    if (failure === 'kill') await this.#startDispatcher(1).waitFor('standby-ready', signal);
    else first.kill('SIGCONT');
    await this.#watch(`${signalName} to ${second.name}`, [], () => second.kill(signalName));
    return this.#records;
  }

  async end(): Promise<void> {
    this.#phone?.close();
    for (const process of this.#processes) process.kill('SIGKILL'); // also those that are stopped
    await Promise.all(this.#processes.map(({ exited }) => exited));
    await this.#registrar?.stop();
  }

  #start(name: string, commandLine: readonly string[]): DemoProcess {
    const { asapAddress = '' } = this.#registrar ?? {};
    const process = new DemoProcess(name, ['sara', ...commandLine, '--registrar', asapAddress]);
    this.#processes.push(process);
    return process;
  }

  #startDispatcher(id: 1 | 2): DemoProcess {
    const [sip = 0, ...partners] = this.#ports;
    const [listen, partner] = (id === 1 ? partners : partners.toReversed()).map((port) => `${host}:${port}`);
    const { withoutReplication, progress } = this.#options;
    const dispatcher = this.#start(`dispatcher ${id === 1 ? 'A' : 'B'}`, [
      ...['dispatcher', '--address', `${host}:${sip}`, '--reuse-address', '--media-ports', this.#mediaPorts],
      ...(withoutReplication
        ? []
        : ['--id', String(id), '--listen', listen ?? '', '--partner', partner ?? '']),
    ]);
    const { name } = dispatcher;
    dispatcher.on('event', ({ event, reason, calls }) => {
      if (event === 'active')
        progress(`${name} takes calls, since ${String(reason)}; it knows ${String(calls)}`);
      if (event === 'standby') progress(`${name} stands by, since ${String(reason)}`);
      if (event === 'server-lost') progress(`${name}: a server is dead; hung up ${String(calls)} calls`);
    });
    return dispatcher;
  }

  /** Lets something fail, and records what the callers notice. */
  async #watch(failure: string, ofDeadServer: readonly PhoneCall[], act: () => void): Promise<void> {
    const { signal, progress } = this.#options;
    await sleep(calmMs, undefined, { signal });
    const before = (this.#phone?.calls ?? []).map((call) => {
      call.takeMeasurements();
      return { call, server: call.server, dialled: call.dialledAgain };
    });
    progress(failure);
    act();
    await sleep(watchMs, undefined, { signal });
    for (const [index, { call, server, dialled }] of before.entries())
      this.#records.push({
        ...{ failure, call: index + 1, server, serverNow: call.server },
        ...{ dialledAgain: call.dialledAgain > dialled, hasDeadServer: ofDeadServer.includes(call) },
        ...call.takeMeasurements(),
      });
  }
}

/**
 * Ports that were free a moment ago. They lie below those that systems give to outgoing connections: who connects again and again to such a port of its own
 * machine may get it itself.
 */
async function freePorts(count: number): Promise<readonly number[]> {
  const ports: number[] = [];
  while (ports.length < count) {
    const port = randomInt(10_000, 20_000);
    const server = createServer().listen(port, host);
    const isFree = await once(server, 'listening').then(
      () => true,
      () => false,
    );
    if (isFree) await new Promise((resolve) => server.close(resolve));
    if (isFree && !ports.includes(port)) ports.push(port);
  }
  return ports;
}
