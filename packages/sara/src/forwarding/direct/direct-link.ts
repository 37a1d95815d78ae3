import { readFileSync } from 'node:fs';
import { BlockList, isIPv4 } from 'node:net';
import { networkInterfaces } from 'node:os';
import { setTimeout as sleep } from 'node:timers/promises';
import type { Host } from '@rserpool/core';
import { FrameSocket, virtualHeaderBytes } from '@rserpool/transport';
import type { FilterInstruction } from '@rserpool/transport';
import type { Address } from '../../sessions/address.ts';
import { callKey } from '../../sessions/call.ts';
import type { Call, SipServer } from '../../sessions/call.ts';
import type { CallTableEvents } from '../../sessions/call-table.ts';
import { heardWithinMs } from '../../sessions/connection-dispatcher.ts';
import { inSlices } from '../../sessions/slices.ts';
import type { DataPlaneContext } from '../data-plane.ts';
import { run } from '../linux/helper-process.ts';
import { NftTable } from '../linux/nft-table.ts';

const table = NftTable.name;
const sweepMs = heardWithinMs / 2;
const neighbourAgainMs = 20;
const neighbourTries = 25;
/** What is read of a packet. The head of an RTSP request fits into one. */
export const largestFrameBytes = 1_514;

/** What the kernel knows of a session: whose packets go to which server. */
export interface MapElement {
  readonly map: string;
  readonly key: string;
  readonly server?: string;
}

export interface DirectLinkOptions {
  /** Of the service, which all servers have too. */
  readonly address: Address;
  /** The network interface through which clients and servers are reached. */
  readonly device: string;
  readonly host: Host;
  /** Commands that add maps, and rules to the chain `arrivals`, which gets the packets for the address. */
  readonly create: string;
  /** Gets each minute what those rules have put into the set `heard`, one by one. */
  readonly onHeard: (heard: Address) => void;
  readonly onAllHeard?: () => void;
}

/** Sends packets of clients on to servers that have the same address as the dispatcher, and has the kernel do so. */
export class DirectLink {
  readonly #options: DirectLinkOptions;
  readonly #table: NftTable;
  /** For each key, what the sessions want there. The kernel has what the last one wants. */
  readonly #wanted = new Map<string, Map<string, MapElement>>();
  /** Keys of the elements of each session. */
  readonly #keys = new Map<string, readonly string[]>();
  /** Servers on other networks. */
  readonly #far = new Set<string>();
  #sweeps: NodeJS.Timeout | undefined;
  #frames: FrameSocket | undefined;

  constructor(options: DirectLinkOptions) {
    const { address, device, host } = (this.#options = options);
    this.#table = new NftTable({
      create: tableCommands(options),
      log: host.log.bind(host),
      onCreated: () =>
        this.#table.tell(
          ...[...this.#wanted.values()].flatMap((all) => [...all.values()].slice(-1).map(addCommand)),
        ),
      // Without the table, the system would reset the connections that still come to its address.
      last: ['ip address delete "$0" dev "$1"', `${address.host}/32`, device],
    });
  }

  /** @param filter chooses the frames of which this process gets copies @throws Error that says what is missing */
  async open(filter: readonly FilterInstruction[], onFrame: (frame: Uint8Array) => void): Promise<void> {
    await this.#table.start();
    this.#frames = await FrameSocket.open(this.#options.device, filter, largestFrameBytes, onFrame);
    this.#sweeps = setInterval(() => void this.#sweep(), sweepMs);
  }

  /** Keeps the kernel up to date with a table of calls. */
  eventsFor(context: DataPlaneContext, elementsOf: (call: Call) => readonly MapElement[]): CallTableEvents {
    return {
      onCall: (call) => {
        context.onCall(call);
        this.set(callKey(call), elementsOf(call));
      },
      onCallGone: (call) => {
        context.onCallGone(call);
        this.set(callKey(call), []);
      },
      onPortsFree: () => undefined,
      onCallEnded: (call) => context.onCallEnded(call, undefined),
    };
  }

  /** Replaces the elements of a session. */
  set(session: string, elements: readonly MapElement[]): void {
    const keys = elements.map(keyOf);
    for (const key of new Set([...(this.#keys.get(session) ?? []), ...keys])) {
      const wanted = this.#wanted.get(key) ?? new Map<string, MapElement>();
      const before = [...wanted.values()].at(-1);
      const element = elements[keys.indexOf(key)];
      wanted.delete(session);
      if (element !== undefined) wanted.set(session, element);
      const after = [...wanted.values()].at(-1);
      if (after === undefined) this.#wanted.delete(key);
      else this.#wanted.set(key, wanted);
      if (before !== undefined && after !== undefined && before.server === after.server) continue;
      if (before !== undefined) this.#table.tell(deleteCommand(before));
      if (after !== undefined) this.#table.tell(addCommand(after));
    }
    if (keys.length === 0) this.#keys.delete(session);
    else this.#keys.set(session, keys);
  }

  /** The sessions that want an element. */
  sessionsWith(element: MapElement): Iterable<string> {
    return this.#wanted.get(keyOf(element))?.keys() ?? [];
  }

  /** Resolves when the kernel does all that it has been told. */
  settled(): Promise<void> {
    return this.#table.settled();
  }

  /** Those of the servers that are on the same network, so that the kernel can send them what is for another address. */
  reachable(servers: readonly SipServer[]): readonly SipServer[] {
    const { device } = this.#options;
    const own = (networkInterfaces()[device] ?? []).filter(({ family }) => family === 'IPv4');
    const network = new BlockList();
    for (const { address, cidr } of own) network.addSubnet(address, Number(cidr?.split('/')[1] ?? 32));
    return servers.filter(({ host }) => {
      const isNear = isIPv4(host) && network.check(host) && own.every(({ address }) => address !== host);
      if (!isNear && !this.#far.has(host))
        this.#options.host.log(
          'warn',
          `a server gets no connections, since it is not another machine on the network of ${device}`,
          { server: host },
        );
      this.#far[isNear ? 'delete' : 'add'](host);
      return isNear;
    });
  }

  /** Sends frames to a server, as soon as the kernel would send what follows them there too. */
  async forward(frames: readonly Uint8Array[], { host }: SipServer): Promise<void> {
    await this.settled();
    let to = this.#neighbours().get(host);
    for (let tries = 0; to === undefined && tries < neighbourTries; tries++) {
      await sleep(neighbourAgainMs); // it has just been asked for the first time whether it works
      to = this.#neighbours().get(host);
    }
    if (to === undefined || this.#frames === undefined) return;
    for (const frame of frames) {
      frame.set(to, virtualHeaderBytes);
      frame.set(this.#frames.hardwareAddress, virtualHeaderBytes + to.length);
      this.#frames.send(frame);
    }
  }

  /** Sends a packet of IPv4, which finds its way by itself. */
  sendPacket(packet: Uint8Array, to: string): void {
    this.#frames?.sendPacket(packet, to);
  }

  close(): void {
    clearInterval(this.#sweeps);
    this.#table.close();
    this.#frames?.close();
    this.#frames = undefined;
  }

  /**
   * Hardware addresses of machines on the same network, by IP address. Those of all servers are there, since each is asked all the time whether it works.
   */
  #neighbours(): ReadonlyMap<string, Uint8Array> {
    const lines = readFileSync('/proc/net/arp', 'utf8').split('\n');
    return new Map(
      lines.flatMap((line) => {
        const [host = '', , flags, hardwareAddress = '', , device] = line.split(/ +/);
        return device === this.#options.device && flags !== '0x0'
          ? [[host, Buffer.from(hardwareAddress.replaceAll(':', ''), 'hex')] as const]
          : [];
      }),
    );
  }

  async #sweep(): Promise<void> {
    try {
      const heard = await run('nft', 'list', 'set', ...table.split(' '), 'heard');
      const clients = heard.matchAll(/(\d+\.\d+\.\d+\.\d+) \. (\d+)/g);
      const { onHeard, onAllHeard } = this.#options;
      inSlices(
        this.#options.host,
        clients,
        ([, host = '', port]) => onHeard({ host, port: Number(port) }),
        onAllHeard,
      );
    } catch (error) {
      this.#options.host.log('error', 'nftables', { text: String(error) });
    }
  }
}

function keyOf({ map, key }: MapElement): string {
  return `${map} ${key}`;
}

function addCommand({ map, key, server }: MapElement): string {
  return `add element ${table} ${map} { ${key}${server === undefined ? '' : ` : ${server}`} }`;
}

function deleteCommand({ map, key }: MapElement): string {
  return `delete element ${table} ${map} { ${key} }`;
}

function tableCommands({ address: { host }, device, create }: DirectLinkOptions): string {
  return `
add table ${table} { flags owner; }
add set ${table} heard { type ipv4_addr . inet_service; size 262144; flags dynamic, timeout; timeout ${heardWithinMs / 1_000}s; }
add chain ${table} arrivals { type filter hook ingress device "${device}" priority 0; }
# What switches flood has another receiver. Two dispatchers would send it to each other for ever.
add rule ${table} arrivals meta pkttype != host accept
add rule ${table} arrivals ip daddr != ${host} accept${create}`;
}
