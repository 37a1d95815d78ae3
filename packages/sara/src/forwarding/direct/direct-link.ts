import { readFileSync } from 'node:fs';
import { isIPv4 } from 'node:net';
import { networkInterfaces } from 'node:os';
import type { NetworkInterfaceInfo } from 'node:os';
import { setTimeout as sleep } from 'node:timers/promises';
import type { Host } from '@rserpool/pool-engine';
import { FrameSocket, virtualHeaderBytes } from '@rserpool/transport';
import type { FilterInstruction } from '@rserpool/transport';
import { outputOf } from '@rserpool/runtime/child-process';
import { withinNetworks } from '@rserpool/runtime/networks';
import { ProblemLog } from '../../problem-log.ts';
import type { Address } from '../../sessions/address.ts';
import { callKey } from '../../sessions/call.ts';
import type { Call, SipServer } from '../../sessions/call.ts';
import type { CallTableEvents } from '../../sessions/call-table.ts';
import { heardWithinMs } from '../../sessions/connection-dispatcher.ts';
import { inSlices } from '../../sessions/slices.ts';
import { WarnedServers } from '../../warned-servers.ts';
import type { DataPlaneContext } from '../data-plane.ts';
import { NftTable } from '../linux/nft-table.ts';

const table = NftTable.name;
const sweepMs = heardWithinMs / 2;
const neighbourAgainMs = 20;
const neighbourTries = 25;
/** IFF_UP, in the flags of an interface. */
const upFlag = 1;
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
  /** Chooses the frames of which `onFrame` gets copies. */
  readonly filter: readonly FilterInstruction[];
  readonly onFrame: (frame: Uint8Array) => void;
  /** Gets each minute what those rules have put into the set `heard`, one by one. */
  readonly onHeard: (heard: Address) => void;
  readonly onAllHeard?: () => void;
}

/** Sends packets of clients on to servers that have the same address as the dispatcher, and has the kernel do so. */
export class DirectLink {
  readonly table: NftTable;
  readonly #options: DirectLinkOptions;
  readonly #readProblems: ProblemLog;
  /** For each key, what the sessions want there. The kernel has what the last one wants. */
  readonly #wanted = new Map<string, Map<string, MapElement>>();
  /** Keys of the elements of each session. */
  readonly #keys = new Map<string, readonly string[]>();
  /** Servers on other networks. */
  readonly #far = new WarnedServers();
  #sweeps: NodeJS.Timeout | undefined;
  /** Undefined while the interface is down or missing. */
  #frames: FrameSocket | undefined;
  /** As last read. Reading needs a free descriptor, and forwarding should not. */
  #ownAddresses: readonly NetworkInterfaceInfo[] = [];
  #arpTable = '';
  #isClosed = false;

  constructor(options: DirectLinkOptions) {
    const { host } = (this.#options = options);
    const log = host.log.bind(host);
    this.#readProblems = new ProblemLog(log, `read the addresses and neighbours of ${options.device}`);
    this.table = new NftTable({
      create: tableCommands(options),
      log,
      prepare: () => this.#openFrames(),
      onCreated: () => {
        if (this.#frames === undefined) this.#onDown();
        this.table.tell(
          [...this.#wanted.values()].flatMap((all) => [...all.values()].slice(-1).map(addCommand)),
        );
      },
    });
  }

  /** @throws Error that says what is missing */
  async open(): Promise<void> {
    await this.table.start();
    this.#readNetwork();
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
      if (before !== undefined) this.table.tell([deleteCommand(before)]);
      if (after !== undefined) this.table.tell([addCommand(after)]);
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
    return this.table.settled();
  }

  /** Those of the servers that are on the same network, so that the kernel can send them what is for another address. */
  reachable(servers: readonly SipServer[]): readonly SipServer[] {
    const { device } = this.#options;
    this.#readNetwork();
    const own = this.#ownAddresses.filter(({ family }) => family === 'IPv4');
    const isOnNetwork = withinNetworks(own.map(({ address, cidr }) => cidr ?? address));
    return servers.filter(({ host }) => {
      const isNear = isIPv4(host) && isOnNetwork(host) && own.every(({ address }) => address !== host);
      if (isNear) this.#far.delete(host);
      else if (this.#far.add(host))
        this.#options.host.log(
          'warn',
          `a server gets no connections, since it is not another machine on the network of ${device}`,
          { server: host },
        );
      return isNear;
    });
  }

  /** Sends frames to a server, as soon as the kernel would send what follows them there too. */
  async forward(frames: readonly Uint8Array[], { host }: SipServer): Promise<void> {
    await this.settled();
    let to = this.#neighbour(host);
    for (let tries = 0; to === undefined && tries < neighbourTries; tries++) {
      await sleep(neighbourAgainMs); // it has just been asked for the first time whether it works
      to = this.#neighbour(host);
    }
    if (to === undefined || this.#frames === undefined) return;
    const from =
      this.#ownAddresses[0] === undefined ? this.#frames.hardwareAddress : bytesOf(this.#ownAddresses[0].mac);
    for (const frame of frames) {
      frame.set(to, virtualHeaderBytes);
      frame.set(from, virtualHeaderBytes + to.length);
      this.#frames.send(frame);
    }
  }

  /** Sends a packet of IPv4, which finds its way by itself. */
  sendPacket(packet: Uint8Array, to: string): void {
    this.#frames?.sendPacket(packet, to);
  }

  close(): void {
    clearInterval(this.#sweeps);
    this.#isClosed = true;
    this.table.close();
    this.#closeFrames();
  }

  /** The socket and the rules refer to the interface by its index, so both are made again when it has been away. */
  async #openFrames(): Promise<void> {
    const { device, filter, onFrame } = this.#options;
    if (this.#frames !== undefined) return;
    if ((Number(readFileSync(`/sys/class/net/${device}/flags`, 'utf8')) & upFlag) === 0)
      throw new Error(`${device} is down`);
    this.#frames = await FrameSocket.open(device, filter, largestFrameBytes, onFrame, () => this.#onDown());
    if (this.#isClosed) this.#closeFrames();
  }

  #onDown(): void {
    this.#closeFrames();
    this.table.recreate(`${this.#options.device} is down`);
  }

  #closeFrames(): void {
    this.#frames?.close();
    this.#frames = undefined;
  }

  #readNetwork(): void {
    try {
      this.#ownAddresses = networkInterfaces()[this.#options.device] ?? [];
    } catch (error) {
      this.#readProblems.onFailure(error);
    }
  }

  /** The hardware address of a machine on the same network. Those of all servers are known, since each is asked all the time whether it works. */
  #neighbour(host: string): Uint8Array | undefined {
    try {
      this.#arpTable = readFileSync('/proc/net/arp', 'utf8');
      this.#readProblems.onSuccess();
    } catch (error) {
      this.#readProblems.onFailure(error);
    }
    for (const line of this.#arpTable.split('\n')) {
      const [neighbour, , flags, hardwareAddress = '', , device] = line.split(/ +/);
      if (neighbour === host && device === this.#options.device && flags !== '0x0')
        return bytesOf(hardwareAddress);
    }
    return undefined;
  }

  async #sweep(): Promise<void> {
    try {
      const heard = await outputOf('nft', ['list', 'set', ...table.split(' '), 'heard']);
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

function bytesOf(hardwareAddress: string): Uint8Array {
  return Buffer.from(hardwareAddress.replaceAll(':', ''), 'hex');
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
