import type { Socket } from 'node:dgram';
import { isIPv4 } from 'node:net';
import { setImmediate as nextTurn, setTimeout as sleep } from 'node:timers/promises';
import type { FilterInstruction } from '@rserpool/transport';
import { contestMs } from '../../recovery/address-claim.ts';
import { answerProbes } from '../../recovery/address-probe.ts';
import { addressText } from '../../sessions/address.ts';
import type { Address } from '../../sessions/address.ts';
import type { Call, SipServer } from '../../sessions/call.ts';
import { ConnectionDispatcher } from '../../sessions/connection-dispatcher.ts';
import type { DataPlane, DataPlaneContext } from '../data-plane.ts';
import { mainNameOf } from '../linux/interface-names.ts';
import { NftTable } from '../linux/nft-table.ts';
import { openWhenFree } from '../relay/open-socket.ts';
import { refuseRtsp } from '../relay/rtsp-signalling.ts';
import { TcpListener } from '../relay/tcp-listener.ts';
import { DirectLink, largestFrameBytes } from './direct-link.ts';
import type { MapElement } from './direct-link.ts';
import { hostNumber, packetIn, senselessSegment, tcpFlag, tcpProtocol } from './ip-packets.ts';

const table = NftTable.name;
/** How long a refused client may try to connect to the dispatcher instead. */
const refusalMs = 30_000;
const copyCheckMs = 100;
/** In the header of TCP. */
const flagsAt = 13;

/**
 * Direct server return for TCP. This process gets copies of the packets that open or close a connection, and of requests that name
 * further ports. It only has to act for the first packet, which the kernel drops.
 */
export class DirectTcpPlane implements DataPlane {
  readonly protocol: ConnectionDispatcher;
  readonly blindMs = 0;
  readonly returnHost = undefined;
  readonly #address: Address;
  readonly #link: DirectLink;
  /** Explains a refusal. */
  readonly #listener: TcpListener | undefined;
  readonly #refused = new Set<string>();
  readonly #context: DataPlaneContext;
  /** Gets the partner's probes. */
  #probed: Socket | undefined;

  constructor(context: DataPlaneContext) {
    const { address, interface: interfaceName = '', protocol } = context.options;
    const device = mainNameOf(interfaceName);
    const host = context.hostWith({});
    this.#address = address;
    this.#context = context;
    this.#link = new DirectLink({
      address,
      device,
      host,
      create: tableCommands(address, device),
      filter: interesting(address),
      onFrame: (frame) => this.#onFrame(frame),
      onHeard: (client) => this.protocol.onHeard(client),
      onAllHeard: () => this.protocol.sweep(),
    });
    this.protocol = new ConnectionDispatcher(
      host,
      context.options,
      this.#link.eventsFor(context, elementsOf),
    );
    this.#listener = protocol === 'rtsp' ? new TcpListener(host, address, refuseRtsp) : undefined;
  }

  get addressRules(): NftTable {
    return this.#link.table;
  }

  async open(): Promise<void> {
    await this.#link.open();
    if (this.#context.hasPartner)
      this.#link.set('unsure', [{ map: 'unsure', key: String(this.#address.port) }]);
  }

  async serve(isWanted: () => boolean): Promise<void> {
    const [socket] = await openWhenFree([this.#address], false, isWanted); // the machine has the address then
    if (socket === undefined) return;
    if (this.#context.hasPartner && isWanted()) this.#probed = answerProbes(socket, this.#context.onProbe);
    else socket.close();
    void this.#wake();
    void this.#resumeResets(isWanted);
    await this.#listener?.listen();
  }

  standBy(): void {
    this.#probed?.close();
    this.#probed = undefined;
    this.#listener?.close();
  }

  close(): void {
    this.#link.close();
  }

  usable(servers: readonly SipServer[]): readonly SipServer[] {
    return this.#link.reachable(servers);
  }

  /**
   * Has clients say what they have received, after another dispatcher has served: servers wait for what was lost on its way to that one. Clients answer a segment
   * that makes no sense (RFC 9293 section 3.10.7.4).
   */
  async #wake(): Promise<void> {
    for (const { client } of this.protocol.calls.walkOf('live')) {
      this.#link.sendPacket(senselessSegment(this.#address, client), client.host);
      await nextTurn(); // a process that is busy for long would look like one that hangs
    }
  }

  /**
   * A dispatcher that starts while it is cut off from its partner gets packets of that one's connections for a few seconds. Its
   * kernel drops them until then, instead of resetting the connections.
   */
  async #resumeResets(isWanted: () => boolean): Promise<void> {
    const { host } = this.protocol;
    const endMs = host.nowMs() + contestMs;
    while (isWanted() && host.mayLackCalls() && host.nowMs() < endMs) await sleep(copyCheckMs);
    if (isWanted()) this.#link.set('unsure', []);
  }

  #onFrame(frame: Uint8Array): void {
    const { from: host, payload: segment } = packetIn(frame);
    const client = { host, port: segment.readUInt16BE(0) };
    const flags = segment[flagsAt] ?? 0;
    if ((flags & (tcpFlag.syn | tcpFlag.ack)) === tcpFlag.syn) this.#onOpen(client, frame);
    else if ((flags & tcpFlag.rst) !== 0) this.protocol.onEnd(client, 'rst');
    else if ((flags & tcpFlag.fin) !== 0) this.protocol.onEnd(client, 'fin');
    else this.protocol.onSetup(client, segment.toString('latin1'));
  }

  #onOpen(client: Address, frame: Uint8Array): void {
    if (this.#refused.has(addressText(client))) return;
    this.protocol.onOpen(client, (server) => {
      if (server === undefined) this.#refuse(client);
      else void this.#link.forward([frame], server);
    });
  }

  /** Lets the next try of the client through to this machine, where somebody may explain the refusal, or nobody listens. */
  #refuse({ host, port }: Address): void {
    const id = addressText({ host, port });
    this.#refused.add(id);
    this.#link.set(`refused ${id}`, [{ map: 'refused', key: `${host} . ${port}` }]);
    setTimeout(() => {
      this.#link.set(`refused ${id}`, []);
      void this.#link.settled().then(() => this.#refused.delete(id));
    }, refusalMs).unref();
  }
}

function elementsOf({ client, server, streams, state }: Call): readonly MapElement[] {
  if (!isIPv4(client.host) || !isIPv4(server.host)) return [];
  const ports = streams.flatMap(({ client: { rtp, rtcp } }) => [rtp?.port, rtcp?.port]);
  return [
    { map: 'connections', key: `${client.host} . ${client.port}`, server: server.host },
    ...(state === 'ended' ? [{ map: 'closed', key: `${client.host} . ${client.port}` }] : []),
    { map: 'clients', key: String(hostNumber(client.host)), server: server.host },
    ...[...new Set(ports)].flatMap((port) =>
      port === undefined ? [] : [{ map: 'media', key: `${client.host} . ${port}`, server: server.host }],
    ),
  ];
}

function tableCommands({ port }: Address, device: string): string {
  const source = '@nh,96,32';
  const failedDestination = '@th,192,32'; // of the packet that is quoted in an ICMP message
  return `
add map ${table} connections { type ipv4_addr . inet_service : ipv4_addr; }
add map ${table} media { type ipv4_addr . inet_service : ipv4_addr; }
add map ${table} clients { typeof ${source} : ip saddr; }
add set ${table} refused { type ipv4_addr . inet_service; }
add set ${table} closed { type ipv4_addr . inet_service; }
add set ${table} unsure { type inet_service; }
add chain ${table} connections
# A new connection from the port of a closed one gets a server anew.
add rule ${table} connections tcp flags & (syn | ack) == syn ip saddr . tcp sport @closed drop
add rule ${table} connections tcp flags & (syn | rst) == 0 update @heard { ip saddr . tcp sport }
add rule ${table} connections fwd ip to ip saddr . tcp sport map @connections device "${device}"
add rule ${table} connections tcp flags & (syn | ack) == syn ip saddr . tcp sport != @refused drop
add rule ${table} connections tcp dport @unsure ip saddr . tcp sport != @refused drop
add rule ${table} arrivals tcp dport ${port} goto connections
add rule ${table} arrivals icmp type destination-unreachable fwd ip to ${failedDestination} map @clients device "${device}"
# Behind address translation, packets come from other ports than announced.
add rule ${table} arrivals meta l4proto udp fwd ip to ip saddr . udp sport map @media device "${device}"
add rule ${table} arrivals meta l4proto udp fwd ip to ${source} map @clients device "${device}"`;
}

/** What this process wants to see of clients: packets with SYN, FIN or RST, and those that begin with SETUP. */
function interesting({ host, port }: Address): readonly FilterInstruction[] {
  const packetType = 0xfffff004;
  const payloadOffset = 0xfffff034;
  return [
    [0x20, 0, 0, packetType],
    [0x15, 0, 17, 0], // to this machine
    [0x28, 0, 0, 12],
    [0x15, 0, 15, 0x0800], // IPv4
    [0x20, 0, 0, 30],
    [0x15, 0, 13, hostNumber(host)],
    [0x30, 0, 0, 23],
    [0x15, 0, 11, tcpProtocol],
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
