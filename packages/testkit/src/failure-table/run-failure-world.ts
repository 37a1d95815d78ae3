import { PoolWorld } from '@rserpool/virtual-network';
import type { UserProcess } from '@rserpool/virtual-network';
import { judge, slowMs, windowMs } from './judge.ts';
import { allServers, failureTable, healthy, hostNames, hostOf, serversOn } from './table.ts';
import type { HostName, Phase, Site } from './table.ts';
import { pool, virtualClients } from './virtual-clients.ts';
import type { VirtualClient } from './virtual-clients.ts';

const requestIntervalMs = 100;
const common = { registrars: ['registrar'], hearsAnnounces: false };

/** Each row of the table with each virtual client. A world's seed selects one of them, beginning with 1. */
export const failureCells = Object.entries(failureTable).flatMap(([row, phases]) =>
  Object.entries(virtualClients).map(([kind, client]) => ({ name: `${row}: ${kind}`, phases, client })),
);

/** @throws WorldViolation if the client is not served, spreads its requests unevenly or floods its registrar */
export function runFailureWorld(seed: number): void {
  const cell = failureCells[(seed - 1) % failureCells.length];
  if (cell === undefined) throw new Error(`expected a seed from 1, got ${seed}`);
  const site = new VirtualSite(seed, cell.client);
  for (const phase of [healthy, ...cell.phases]) site.check(phase);
}

/**
 * A virtual process needs an address of its own. So each server also registers the address of its host, by which clients group the servers.
 * They run the shipped SCTP, which decides how a failure looks.
 */
export class VirtualSite implements Site {
  readonly #world: PoolWorld;
  readonly #client: VirtualClient;
  readonly #user: UserProcess;
  readonly #answers: (string | null)[] = [];
  #lookups = 0;

  constructor(seed: number, client: VirtualClient, intervalMs = requestIntervalMs) {
    const network = { failureDetectionMs: 10_000, connectTimeoutMs: 10_000 };
    const world = new PoolWorld({ seed, fidelity: 'rfc', network });
    this.#world = world;
    this.#client = client;
    world.startRegistrar('registrar', { registrarId: 1, peers: [], checkAddresses: false });
    this.start(allServers);
    world.clock.runFor(3_000);
    this.#user = world.startUser('client', { ...common, ...client.user });
    world.observers.push({
      onAsapSent: (by, _to, { type }) => {
        if (by === this.#user && type === 'handle-resolution') this.#lookups++;
      },
    });
    this.#keepRequesting(client.start(this.#user), intervalMs);
  }

  kill(servers: readonly string[]): void {
    for (const server of servers) this.#world.kill(server);
  }

  freeze(servers: readonly string[]): void {
    for (const server of servers) this.#world.suspend(server);
  }

  start(servers: readonly string[]): void {
    for (const server of servers) {
      const hostAddress = `10.1.0.${hostNames.indexOf(hostOf(server)) + 1}`;
      const serviceAddresses = [...this.#world.addressesOf(server), hostAddress];
      this.#world.startElement(server, { ...common, ...this.#client.server(server), pool, serviceAddresses });
    }
  }

  unplug(host: HostName): void {
    for (const server of serversOn(host)) this.#world.kill(server, 'machine');
  }

  firewall(blocked: readonly HostName[]): void {
    for (const server of allServers) {
      if (blocked.includes(hostOf(server))) this.#world.cut('client', server);
      else this.#world.heal('client', server);
    }
  }

  /** Runs the world. @returns the answers to the requests that have begun meanwhile, and the number of lookups */
  observe(durationMs: number): { answers: (string | null)[]; lookups: number } {
    const first = this.#answers.length;
    this.#lookups = 0;
    this.#world.clock.runFor(durationMs);
    const end = this.#answers.length;
    const lookups = this.#lookups;
    this.#world.clock.runFor(slowMs);
    return { answers: this.#answers.slice(first, end), lookups };
  }

  check(phase: Phase): void {
    phase.change(this);
    this.#world.clock.runFor(phase.settleMs);
    const { lookupsPerRequest } = this.#client;
    const [problem] = judge(phase, { ...this.observe(windowMs), lookupsPerRequest });
    if (problem !== undefined) this.#world.violation(problem.invariant, `${phase.name}: ${problem.what}`);
  }

  #keepRequesting(request: ReturnType<VirtualClient['start']>, intervalMs: number): void {
    const { host } = this.#user;
    const beganAtMs = host.nowMs();
    const index = this.#answers.push(null) - 1;
    request((server) => {
      if (host.nowMs() - beganAtMs <= slowMs) this.#answers[index] = server;
    });
    host.setTimer(intervalMs, () => this.#keepRequesting(request, intervalMs));
  }
}
