import { isIP } from 'node:net';
import { networkInterfaces } from 'node:os';
import type { Log } from '@rserpool/pool';
import { ProblemLog } from '../../problem-log.ts';
import type { Address } from '../../sessions/address.ts';
import type { Call } from '../../sessions/call.ts';
import { flowsOf } from '../../sessions/streams.ts';
import type { Flow } from '../../sessions/streams.ts';
import { KernelCounters } from './kernel-counters.ts';
import { readRoutes } from './kernel-routes.ts';
import { NftTable } from './nft-table.ts';

/** How often a packet of each flow comes to this process, which then knows that the call is alive. */
export const sampleSeconds = 5;
/** How often it looks for new routes. */
const refreshMs = 2_000;

const table = NftTable.name;

/**
 * Has the kernel relay the streams of calls: nftables rewrites packets where they arrive, and sends them on. That is before the firewall, and does not need
 * IP forwarding. What the kernel does not know comes to the sockets of this process, as if this class did not exist: packets from elsewhere than announced,
 * fragments, and one packet of each flow now and then.
 */
export class KernelFlows {
  /** The outer one, and the inner one if that differs. */
  readonly #addresses: readonly string[];
  readonly #version: number;
  readonly #routeProblems: ProblemLog;
  readonly #table: NftTable;
  /** By port. */
  readonly #flows = new Map<number, FlowCommands>();
  readonly counters: KernelCounters;
  readonly #timer: NodeJS.Timeout;
  #routes = '';
  /** Indexes of the network interfaces on which we look at packets. */
  readonly #devices = new Set<number>();
  #localAddresses: ReadonlySet<string> = new Set();

  private constructor(address: string, inner: string, log: Log) {
    this.#addresses = [...new Set([address, inner])];
    this.#version = isIP(address);
    this.#routeProblems = new ProblemLog(log, 'copy the routing table');
    this.#table = new NftTable({
      create: tableCommands(address, inner),
      onCreated: () => this.#onCreated(),
      log,
    });
    this.counters = new KernelCounters(this.#table);
    this.#timer = setInterval(() => this.refresh(), refreshMs);
  }

  /**
   * @param address of the dispatcher, which this machine need not have yet
   * @throws Error that says what is missing
   */
  static async open(address: string, inner: string, log: Log): Promise<KernelFlows> {
    const flows = new KernelFlows(address, inner, log);
    try {
      await flows.#table.start();
      await flows.#copyRoutes();
      return flows;
    } catch (error) {
      flows.close();
      throw error;
    }
  }

  /** A call is new, or has changed. */
  update(call: Call): void {
    this.counters.update(call);
    for (const flow of flowsOf(call)) {
      const isLocal = flow.to !== undefined && this.#localAddresses.has(flow.to.host);
      const commands = isLocal ? undefined : flowCommands(flow, this.#version);
      if (commands?.add === this.#flows.get(flow.port)?.add) continue;
      this.#remove(flow.port);
      if (commands === undefined) continue;
      this.#flows.set(flow.port, commands);
      this.#table.tell([commands.add]);
    }
  }

  /** A stream is over. @param first of its four ports */
  removeStream(first: number): void {
    for (let port = first; port < first + 4; port++) this.#remove(port);
    this.counters.endStream(first);
  }

  /** Follows changes of the machine's routes and interfaces. */
  refresh(): void {
    this.#copyRoutes().then(
      () => this.#routeProblems.onSuccess(),
      (error: unknown) => this.#routeProblems.onFailure(error),
    );
  }

  close(): void {
    clearInterval(this.#timer);
    this.#table.close();
  }

  #remove(port: number): void {
    const known = this.#flows.get(port);
    if (known === undefined) return;
    this.#flows.delete(port);
    this.#table.tell([known.remove]);
  }

  #onCreated(): void {
    this.counters.onCreated();
    this.#routes = '';
    this.#devices.clear();
    this.#table.tell([...this.#flows.values()].map(({ add }) => add));
    this.refresh();
  }

  async #copyRoutes(): Promise<void> {
    const { statements, devices, largestPacketBytes } = await readRoutes(this.#version);
    const interfaces = Object.values(networkInterfaces());
    this.#localAddresses = new Set([
      ...this.#addresses,
      ...interfaces.flatMap((all = []) => all.map(({ address }) => address)),
    ]);
    const { header, headerBytes } = formatOf(this.#version);
    const limitBytes = largestPacketBytes - headerBytes;
    const rules = [
      `flush chain ${table} routes`,
      ...statements.map((statement) => `add rule ${table} routes ${statement}`),
      `flush chain ${table} arrivals`,
      `add rule ${table} arrivals ${header} daddr { ${this.#addresses.join(', ')} } ${header} length <= ${limitBytes} goto known`,
    ].join('; ');
    // nft looks an interface's name up only once, so the same rules have to be told again for a recreated one.
    const routes = `${rules} ${[...devices.keys()].join(' ')}`;
    if (routes !== this.#routes) this.#table.tell([rules]);
    this.#routes = routes;
    this.#watch(devices);
  }

  /** Looks at the packets of these interfaces, and of no others. */
  #watch(devices: ReadonlyMap<number, string>): void {
    const chainOf = (index: number): string => `${table} device-${index}`;
    for (const index of this.#devices) {
      if (devices.has(index)) continue;
      this.#devices.delete(index);
      // Some kernels delete a chain with its interface. Others keep it for the next interface of that name.
      this.#table.tell(['add', 'flush', 'delete'].map((verb) => `${verb} chain ${chainOf(index)}`));
    }
    for (const [index, name] of devices) {
      if (this.#devices.has(index)) continue;
      this.#devices.add(index);
      this.#table.tell([
        `add chain ${chainOf(index)} { type filter hook ingress device "${name}" priority 0; }`,
        `add rule ${chainOf(index)} goto arrivals`,
      ]);
    }
  }
}

/** What tells the kernel of a flow, and what makes it forget it. */
interface FlowCommands {
  readonly add: string;
  readonly remove: string;
}

/** What nftables calls the parts of a packet. */
interface PacketFormat {
  readonly header: string;
  readonly type: string;
  /** That its header says how long the packet is without it. */
  readonly headerBytes: number;
  /** A packet that is no fragment. */
  readonly whole: string;
}

function formatOf(version: number): PacketFormat {
  return version === 6
    ? { header: 'ip6', type: 'ipv6_addr', headerBytes: 40, whole: 'ip6 nexthdr udp' }
    : { header: 'ip', type: 'ipv4_addr', headerBytes: 0, whole: 'ip frag-off & 0x3fff == 0' };
}

/**
 * @param version of IP that the dispatcher uses
 * @returns undefined for what the kernel cannot relay. Session descriptions may hold anything
 */
export function flowCommands({ port, from, to }: Flow, version: number): FlowCommands | undefined {
  if (!isSocketAddress(from, version) || !isSocketAddress(to, version)) return undefined;
  const source = `${from.host} . ${from.port} . ${port}`;
  const sendingPort = port ^ 2; // from a port for the client to that for the server, and back
  return {
    add: [
      `add element ${table} ports { ${sendingPort} : ${to.port} }`,
      `add element ${table} flows { ${source} : ${to.host} }`,
      `add element ${table} sources { ${source} }`,
    ].join('; '),
    remove: [
      `delete element ${table} sources { ${source} }`,
      `delete element ${table} flows { ${source} }`,
      `delete element ${table} ports { ${sendingPort} }`,
    ].join('; '),
  };
}

function isSocketAddress(end: Address | undefined, version: number): end is Address {
  const isAddress = end !== undefined && isIP(end.host) === version && !end.host.includes('%');
  return isAddress && end.port > 0 && end.port <= 0xffff;
}

function tableCommands(address: string, inner: string): string {
  const { header, type, whole } = formatOf(isIP(address));
  const source = `${header} saddr . udp sport . udp dport`;
  return `
add table ${table} { flags owner; }
add map ${table} flows { type ${type} . inet_service . inet_service : ${type}; }
# The keys of flows. Linux 6.1 cannot test whether a map has a key.
add set ${table} sources { type ${type} . inet_service . inet_service; }
add map ${table} ports { type inet_service : inet_service; }
add set ${table} sampled { type inet_service; flags dynamic, timeout; timeout ${sampleSeconds}s; }
add set ${table} counted { type inet_service; counter; }
add chain ${table} arrivals
add chain ${table} routes
add chain ${table} forward
# Each stream has two ports for the client, and two for the server, of which the first is a multiple of four.
add rule ${table} forward udp dport != @sampled add @sampled { udp dport } accept
add rule ${table} forward udp dport @counted
add rule ${table} forward ${header} daddr set ${source} map @flows
add rule ${table} forward udp dport & 2 == 0 ${header} saddr set ${inner}
add rule ${table} forward udp dport & 2 == 2 ${header} saddr set ${address}
add rule ${table} forward udp sport set udp dport ^ 2 udp dport set udp sport map @ports goto routes
add chain ${table} known
# What switches flood has another receiver, who would get it twice. In packets without a checksum, nftables would write a wrong one.
add rule ${table} known meta pkttype host ${whole} udp checksum != 0 ${source} @sources goto forward`;
}
