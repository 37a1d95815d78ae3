import { join } from 'node:path';
import { setTimeout as sleep } from 'node:timers/promises';
import type { CliProcess } from '@rserpool/testkit/cli-process';
import { Lan } from '@rserpool/testkit/lan';
import type { Machine } from '@rserpool/testkit/lan';
import { judge } from '../../../packages/testkit/src/failure-table/judge.ts';
import type { Observation } from '../../../packages/testkit/src/failure-table/judge.ts';
import { allServers, hostOf } from '../../../packages/testkit/src/failure-table/table.ts';
import type { HostName, Phase, Site } from '../../../packages/testkit/src/failure-table/table.ts';
import { kinds, registrarMachine } from './programs/pools.ts';
import type { Kind } from './programs/pools.ts';

/** A network namespace for each host, and a process for each server. */
export class RealSite implements Site {
  readonly #lan = new Lan();
  readonly #hosts = { a: this.#lan.machine(1), b: this.#lan.machine(2), c: this.#lan.machine(3) };
  readonly #clientMachine = this.#lan.machine(20);
  readonly #folder: string;
  readonly #environment: Readonly<Record<string, string>>;
  readonly #servers = new Map<string, CliProcess>();
  readonly #registrars: CliProcess;
  readonly #clients = new Map<Kind, CliProcess>();

  /** @param folder has the compiled programs */
  constructor(folder: string, environment: Readonly<Record<string, string>>) {
    this.#folder = folder;
    this.#environment = environment;
    this.#registrars = this.#run(this.#lan.machine(registrarMachine), 'registrars', []);
  }

  async open(chosen: readonly Kind[]): Promise<void> {
    await this.#registrars.event('ready');
    this.start(allServers);
    await this.#serversReady();
    const machine = this.#clientMachine;
    for (const kind of chosen) this.#clients.set(kind, this.#run(machine, 'client', [kind, machine.address]));
    await Promise.all([...this.#clients.values()].map((client) => client.event('ready')));
  }

  kill(servers: readonly string[]): void {
    for (const server of servers) this.#servers.get(server)?.kill('SIGKILL');
  }

  freeze(servers: readonly string[]): void {
    for (const server of servers) this.#servers.get(server)?.kill('SIGSTOP');
  }

  start(servers: readonly string[]): void {
    for (const server of servers) {
      const machine = this.#hosts[hostOf(server)];
      this.#servers.set(
        server,
        this.#run(machine, 'server', [server, machine.address], { SERVER_NAME: server }),
      );
    }
  }

  unplug(host: HostName): void {
    this.#hosts[host].plug('down');
  }

  firewall(blocked: readonly HostName[]): void {
    const client = this.#clientMachine;
    const drop = (machine: Machine, sources: readonly Machine[]): void => {
      const rules = sources.map(({ address, ipv6 }) => `ip saddr ${address} drop; ip6 saddr ${ipv6} drop;`);
      const chain = `chain input { type filter hook input priority 0; ${rules.join(' ')} }`;
      machine.exec('nft', `flush ruleset; table inet firewall { ${chain}; }`);
    };
    const machines = blocked.map((host) => this.#hosts[host]);
    drop(client, machines);
    for (const machine of Object.values(this.#hosts))
      drop(machine, machines.includes(machine) ? [client] : []);
  }

  /** @returns the problems of all clients in this phase */
  async check(phase: Phase): Promise<string[]> {
    phase.change(this);
    await this.#serversReady();
    await sleep(phase.settleMs);
    for (const reporter of [this.#registrars, ...this.#clients.values()]) reporter.input(`${phase.name}\n`);
    const { lookups } = (await this.#registrars.event(phase.name)) as { lookups: number[] };
    const texts: string[] = [];
    for (const [kind, client] of this.#clients) {
      const { answers } = (await client.event(phase.name)) as Pick<Observation, 'answers'>;
      const problems = judge(phase, {
        answers,
        lookups: lookups[kinds.indexOf(kind)] ?? Infinity,
        lookupsPerRequest: kind === 'sessions' || kind === 'commits' ? 2 : 0,
      });
      texts.push(...problems.map(({ what }) => `${kind}: ${what}`));
    }
    return texts;
  }

  close(): Promise<void> {
    return this.#lan.close();
  }

  async #serversReady(): Promise<void> {
    await Promise.all([...this.#servers.values()].map((server) => server.event('ready')));
  }

  #run(machine: Machine, program: string, args: readonly string[], variables = {}): CliProcess {
    return machine.runNode(
      args,
      { ...this.#environment, ...variables },
      {
        program: join(this.#folder, `${program}.mjs`),
      },
    );
  }
}
