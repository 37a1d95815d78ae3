import { readFileSync } from 'node:fs';
import { BlockList, isIPv4 } from 'node:net';
import { networkInterfaces, platform } from 'node:os';
import { setImmediate as nextTurn, setTimeout as sleep } from 'node:timers/promises';
import { FrameSocket, virtualHeaderBytes } from '@rserpool/transport';
import type { FilterInstruction } from '@rserpool/transport';
import type { Log } from 'rserpool';
import { addressText } from '../../sessions/address.ts';
import type { Address } from '../../sessions/address.ts';
import type { Call, SipServer } from '../../sessions/call.ts';
import type { ConnectionDispatcher } from '../../sessions/connection-dispatcher.ts';
import { run } from './helper-process.ts';
import { NftTable } from './nft-table.ts';

const table = NftTable.name;
const sweepMs = 60_000;
/** How long a refused client may try to connect to the dispatcher instead. */
const refusalMs = 30_000;
const neighbourAgainMs = 20;
const neighbourTries = 25;
/** What is read of a packet. The head of an RTSP request fits into one. */
const largestFrameBytes = 1_514;

/** Offsets in a frame, and in the headers of IPv4 and TCP. */
const ethernetBytes = 14;
const ipSourceAt = 12;
const flagsAt = 13;
const tcp = 6;
const tcpFlag = { fin: 1, syn: 2, rst: 4, ack: 16 } as const;

export interface DirectFlowsOptions {
  /** Of the service, which all servers have too. */
  readonly address: Address;
  /** The network interface through which clients and servers are reached. */
  readonly interface: string;
  readonly log: Log;
}

/**
 * Has the kernel send the packets of clients on to servers that have the same address as the dispatcher, and answer clients themselves. This process gets copies of
 * the packets that open or close a connection, and of requests that name further ports. It only has to act for the first packet, which the kernel drops.
 */
export class DirectFlows {
  readonly #options: DirectFlowsOptions;
  readonly #dispatcher: ConnectionDispatcher;
  readonly #table: NftTable;
  /** What the kernel knows, and of which connection that is. */
  readonly #elements = new Map<string, Element & { readonly id: string }>();
  /** Keys of the elements of each connection. */
  readonly #keys = new Map<string, readonly string[]>();
  readonly #refused = new Set<string>();
  /** Servers on other networks. */
  readonly #far = new Set<string>();
  readonly #sweeps: NodeJS.Timeout;
  #frames: FrameSocket | undefined;

  private constructor(options: DirectFlowsOptions, dispatcher: ConnectionDispatcher) {
    const { address, interface: device, log } = options;
    this.#options = options;
    this.#dispatcher = dispatcher;
    this.#table = new NftTable({
      ...{ create: tableCommands(address, device), log },
      onCreated: () => this.#table.tell(...[...this.#elements.values()].map(addCommand)),
      // Without the table, the system would reset the connections that still come to its address.
      last: ['ip address delete "$0" dev "$1"', `${address.host}/32`, device],
    });
    this.#sweeps = setInterval(() => void this.#sweep(), sweepMs);
  }

  /** @throws Error that says what is missing */
  static async open(options: DirectFlowsOptions, dispatcher: ConnectionDispatcher): Promise<DirectFlows> {
    const { address, interface: device } = options;
    if (platform() !== 'linux') throw new Error('servers can answer clients directly on Linux only');
    if (!isIPv4(address.host))
      throw new Error(`servers can answer clients directly from IPv4 addresses only, not ${address.host}`);
    const flows = new DirectFlows(options, dispatcher);
    try {
      await flows.#table.start();
      flows.#frames = await FrameSocket.open(device, interesting(address), largestFrameBytes, (frame) =>
        flows.#onFrame(frame),
      );
      return flows;
    } catch (error) {
      flows.close();
      throw error;
    }
  }

  /** A connection is new, or has changed. */
  update(call: Call): void {
    const elements = elementsOf(call);
    const keys = elements.map(keyOf);
    for (const key of this.#keys.get(call.id) ?? []) if (!keys.includes(key)) this.#remove(key, call.id);
    for (const element of elements) this.#put(element, call.id);
    this.#keys.set(call.id, keys);
  }

  remove({ id }: Call): void {
    for (const key of this.#keys.get(id) ?? []) this.#remove(key, id);
    this.#keys.delete(id);
  }

  /** Those of the servers that are on the same network, so that the kernel can send them what is for another address. */
  reachable(servers: readonly SipServer[]): readonly SipServer[] {
    const { interface: device, log } = this.#options;
    const own = (networkInterfaces()[device] ?? []).filter(({ family }) => family === 'IPv4');
    const network = new BlockList();
    for (const { address, cidr } of own) network.addSubnet(address, Number(cidr?.split('/')[1] ?? 32));
    return servers.filter(({ host }) => {
      const isNear = isIPv4(host) && network.check(host) && own.every(({ address }) => address !== host);
      if (!isNear && !this.#far.has(host))
        log(
          'warn',
          `a server gets no connections, since it is not another machine on the network of ${device}`,
          { server: host },
        );
      this.#far[isNear ? 'delete' : 'add'](host);
      return isNear;
    });
  }

  /**
   * Has clients say what they have received, after another dispatcher has served: servers wait for what was lost on its way to that one. Clients answer a segment
   * that makes no sense (RFC 9293 section 3.10.7.4).
   */
  async wake(calls: Iterable<Call>): Promise<void> {
    for (const { client } of calls) {
      this.#frames?.sendPacket(senselessSegment(this.#options.address, client), client.host);
      await nextTurn(); // a process that is busy for long would look like one that hangs
    }
  }

  close(): void {
    clearInterval(this.#sweeps);
    this.#table.close();
    this.#frames?.close();
  }

  #put(element: Element, id: string): void {
    const key = keyOf(element);
    const known = this.#elements.get(key);
    this.#elements.set(key, { ...element, id });
    if (known !== undefined && known.server === element.server) return;
    this.#table.tell(...(known === undefined ? [] : [deleteCommand(known)]), addCommand(element));
  }

  #remove(key: string, id: string): void {
    const known = this.#elements.get(key);
    if (known?.id !== id) return; // another connection uses it by now
    this.#elements.delete(key);
    this.#table.tell(deleteCommand(known));
  }

  #onFrame(frame: Uint8Array): void {
    const packet = Buffer.from(frame.buffer).subarray(virtualHeaderBytes + ethernetBytes);
    const segment = packet.subarray(((packet[0] ?? 0) & 0xf) * 4);
    const host = packet.subarray(ipSourceAt, ipSourceAt + 4).join('.');
    const client = { host, port: segment.readUInt16BE(0) };
    const flags = segment[flagsAt] ?? 0;
    if ((flags & (tcpFlag.syn | tcpFlag.ack)) === tcpFlag.syn) this.#onOpen(client, frame);
    else if ((flags & (tcpFlag.fin | tcpFlag.rst)) !== 0) this.#dispatcher.onEnd(client);
    else this.#dispatcher.onSetup(client, segment.toString('latin1'));
  }

  #onOpen(client: Address, frame: Uint8Array): void {
    const id = addressText(client);
    if (this.#refused.has(id)) return;
    this.#dispatcher.onOpen(client, (server) => {
      if (server === undefined) this.#refuse(client);
      else void this.#forward(frame, server);
    });
  }

  /** Lets the next try of the client through to this machine, where somebody may explain the refusal, or nobody listens. */
  #refuse({ host, port }: Address): void {
    const id = addressText({ host, port });
    const element = { map: 'refused', key: `${host} . ${port}` } as const;
    this.#refused.add(id);
    this.#put(element, id);
    setTimeout(() => {
      this.#remove(keyOf(element), id);
      void this.#table.settled().then(() => this.#refused.delete(id));
    }, refusalMs).unref();
  }

  /** The first packet of a connection goes on when the kernel would send all others to the same server. */
  async #forward(frame: Uint8Array, { host }: SipServer): Promise<void> {
    await this.#table.settled();
    let to = this.#neighbours().get(host);
    for (let tries = 0; to === undefined && tries < neighbourTries; tries++) {
      await sleep(neighbourAgainMs); // it has just been asked for the first time whether it works
      to = this.#neighbours().get(host);
    }
    if (to === undefined || this.#frames === undefined) return;
    frame.set(to, virtualHeaderBytes);
    frame.set(this.#frames.hardwareAddress, virtualHeaderBytes + to.length);
    this.#frames.send(frame);
  }

  /**
   * Hardware addresses of machines on the same network, by IP address. Those of all servers are there, since each is asked all the time whether it works.
   */
  #neighbours(): ReadonlyMap<string, Uint8Array> {
    const lines = readFileSync('/proc/net/arp', 'utf8').split('\n');
    return new Map(
      lines.flatMap((line) => {
        const [host = '', , flags, hardwareAddress = '', , device] = line.split(/ +/);
        return device === this.#options.interface && flags !== '0x0'
          ? [[host, Buffer.from(hardwareAddress.replaceAll(':', ''), 'hex')] as const]
          : [];
      }),
    );
  }

  async #sweep(): Promise<void> {
    try {
      const heard = await run('nft', 'list', 'set', ...table.split(' '), 'heard');
      const clients = heard.matchAll(/(\d+\.\d+\.\d+\.\d+) \. (\d+)/g);
      this.#dispatcher.sweep(new Set(Array.from(clients, ([, host, port]) => `${host}:${port}`)));
    } catch (error) {
      this.#options.log('error', 'nftables', { text: String(error) });
    }
  }
}

/** A packet of IPv4 with an ACK of TCP and the sequence number 0. The kernel completes the IP header. */
function senselessSegment(from: Address, to: Address): Uint8Array {
  const packet = Buffer.alloc(40);
  packet.set([0x45, 0, 0, 0, 0, 0, 0, 0, 64, tcp]);
  packet.set(from.host.split('.').map(Number), ipSourceAt);
  packet.set(to.host.split('.').map(Number), ipSourceAt + 4);
  packet.writeUInt16BE(from.port, 20);
  packet.writeUInt16BE(to.port, 22);
  packet.set([5 << 4, tcpFlag.ack], 32);
  let sum = tcp + 20; // protocol and length belong to the sum, like both addresses
  for (let at = ipSourceAt; at < packet.length; at += 2) sum += packet.readUInt16BE(at);
  packet.writeUInt16BE(0xffff - (sum % 0xffff), 36); // RFC 1071
  return packet;
}

/** What the kernel knows of a connection: whose packets go to which server. */
interface Element {
  readonly map: 'connections' | 'media' | 'clients' | 'refused';
  readonly key: string;
  readonly server?: string;
}

function elementsOf({ client, server, streams }: Call): readonly Element[] {
  if (!isIPv4(client.host) || !isIPv4(server.host)) return [];
  const ports = streams.flatMap(({ client: { rtp, rtcp } }) => [rtp?.port, rtcp?.port]);
  const number = client.host.split('.').reduce((sum, byte) => 256 * sum + Number(byte), 0);
  return [
    { map: 'connections', key: `${client.host} . ${client.port}`, server: server.host },
    { map: 'clients', key: String(number), server: server.host },
    ...[...new Set(ports)].flatMap((port) =>
      port === undefined
        ? []
        : [{ map: 'media' as const, key: `${client.host} . ${port}`, server: server.host }],
    ),
  ];
}

function keyOf({ map, key }: Element): string {
  return `${map} ${key}`;
}

function addCommand({ map, key, server }: Element): string {
  return `add element ${table} ${map} { ${key}${server === undefined ? '' : ` : ${server}`} }`;
}

function deleteCommand({ map, key }: Element): string {
  return `delete element ${table} ${map} { ${key} }`;
}

function tableCommands({ host, port }: Address, device: string): string {
  const source = '@nh,96,32';
  const failedDestination = '@th,192,32'; // of the packet that is quoted in an ICMP message
  return `
add table ${table} { flags owner; }
add map ${table} connections { type ipv4_addr . inet_service : ipv4_addr; }
add map ${table} media { type ipv4_addr . inet_service : ipv4_addr; }
add map ${table} clients { typeof ${source} : ip saddr; }
add set ${table} refused { type ipv4_addr . inet_service; }
add set ${table} heard { type ipv4_addr . inet_service; size 262144; flags dynamic, timeout; timeout ${(2 * sweepMs) / 1_000}s; }
add chain ${table} connections
add rule ${table} connections tcp flags & (syn | rst) == 0 update @heard { ip saddr . tcp sport }
add rule ${table} connections fwd ip to ip saddr . tcp sport map @connections device "${device}"
add rule ${table} connections tcp flags & (syn | ack) == syn ip saddr . tcp sport != @refused drop
add chain ${table} arrivals { type filter hook ingress device "${device}" priority 0; }
# What switches flood has another receiver. Two dispatchers would send it to each other for ever.
add rule ${table} arrivals meta pkttype != host accept
add rule ${table} arrivals ip daddr != ${host} accept
add rule ${table} arrivals tcp dport ${port} goto connections
add rule ${table} arrivals icmp type destination-unreachable fwd ip to ${failedDestination} map @clients device "${device}"
# Behind address translation, packets come from other ports than announced.
add rule ${table} arrivals meta l4proto udp fwd ip to ip saddr . udp sport map @media device "${device}"
add rule ${table} arrivals meta l4proto udp fwd ip to ${source} map @clients device "${device}"`;
}

/** What this process wants to see of clients: packets with SYN, FIN or RST, and those that begin with SETUP. */
function interesting({ host, port }: Address): readonly FilterInstruction[] {
  const address = host.split('.').reduce((sum, byte) => 256 * sum + Number(byte), 0);
  const packetType = 0xfffff004;
  const payloadOffset = 0xfffff034;
  return [
    [0x20, 0, 0, packetType],
    [0x15, 0, 17, 0], // to this machine
    [0x28, 0, 0, 12],
    [0x15, 0, 15, 0x0800], // IPv4
    [0x20, 0, 0, 30],
    [0x15, 0, 13, address],
    [0x30, 0, 0, 23],
    [0x15, 0, 11, tcp],
    [0x28, 0, 0, 20],
    [0x45, 9, 0, 0x1fff], // not the rest of a fragmented packet
    [0xb1, 0, 0, 14], // length of the IP header
    [0x48, 0, 0, 16],
    [0x15, 0, 6, port],
    [0x50, 0, 0, 27],
    [0x45, 5, 0, tcpFlag.syn | tcpFlag.fin | tcpFlag.rst],
    [0x20, 0, 0, payloadOffset],
    [0x07, 0, 0, 0],
    [0x40, 0, 0, 0],
    [0x15, 1, 0, 0x53455455], // 'SETU'
    [0x06, 0, 0, 0],
    [0x06, 0, 0, largestFrameBytes],
  ];
}
