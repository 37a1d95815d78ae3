import type { Socket } from 'node:dgram';
import { isIPv4 } from 'node:net';
import { answerProbes } from '../../recovery/address-probe.ts';
import type { Address } from '../../sessions/address.ts';
import type { Call, SipServer } from '../../sessions/call.ts';
import { DirectDispatcher, announcedFlows } from '../../sessions/sip/direct-dispatcher.ts';
import type { DataPlane, DataPlaneContext } from '../data-plane.ts';
import { mainNameOf } from '../linux/interface-names.ts';
import { NftTable } from '../linux/nft-table.ts';
import { openSocket, openWhenFree } from '../relay/open-socket.ts';
import { DirectLink } from './direct-link.ts';
import type { MapElement } from './direct-link.ts';
import { udpFrames } from './ip-packets.ts';
import { readReport, reportPort } from './server-reports.ts';

const table = NftTable.name;
/** A client's response may overtake the report of the request by this much. */
const reportDelayMs = 50;
/** A server that gets this many messages in a row has answered some. */
const unreportedLimit = 20;

/**
 * Direct server return for SIP over UDP. This process reads each message of a client, and sends it on as it came, to the hardware
 * address of its server. The kernel does that with the media that servers have announced.
 */
export class DirectSipPlane implements DataPlane {
  readonly protocol: DirectDispatcher;
  readonly blindMs = 0;
  readonly returnHost = undefined;
  readonly #address: Address;
  readonly #link: DirectLink;
  readonly #onProbe: () => boolean;
  #sip: Socket | undefined;
  #reports: Socket | undefined;
  #datagrams = 0;
  /** Messages that each server has got since its last report. */
  readonly #unreported = new Map<string, number>();

  constructor(context: DataPlaneContext) {
    const { address, interface: interfaceName = '' } = context.options;
    const device = mainNameOf(interfaceName);
    this.#address = address;
    this.#onProbe = context.onProbe;
    // A server would take what comes from the shared address for its own.
    const host = context.hostWith({
      sendSip: (data, to, side) => {
        if (side === 'client')
          this.protocol.refusals.guard('send-failed', to, () => this.#sip?.send(data, to.port, to.host));
      },
    });
    this.#link = new DirectLink({
      address,
      device,
      host,
      create: tableCommands(address, device),
      filter: [[0x06, 0, 0, 0]], // it only sends frames
      onFrame: () => undefined,
      onHeard: (heard) => this.#onHeard(heard),
    });
    this.protocol = new DirectDispatcher(
      host,
      context.options,
      this.#link.eventsFor(context, (call) => elementsOf(call, address)),
    );
  }

  get addressRules(): NftTable {
    return this.#link.table;
  }

  async open(): Promise<void> {
    await this.#link.open();
    this.#reports = openSocket({ host: '0.0.0.0', port: reportPort }, false);
    this.#reports.on('message', (report, { address: host, port }) =>
      this.protocol.refusals.guard('malformed', { host, port }, () => this.#onReport(report, { host, port })),
    );
  }

  async serve(isWanted: () => boolean): Promise<void> {
    const [socket] = await openWhenFree([this.#address], false, isWanted);
    if (socket === undefined) return;
    this.#sip = answerProbes(socket, this.#onProbe, (data, client) => {
      const take = (): void =>
        this.protocol.refusals.guard('malformed', client, () => this.#onSip(data, client));
      if (data.toString('latin1', 0, 4) === 'SIP/') setTimeout(take, reportDelayMs);
      else take();
    });
  }

  standBy(): void {
    this.#sip?.close();
    this.#sip = undefined;
  }

  close(): void {
    this.#reports?.close();
    this.#link.close();
  }

  usable(servers: readonly SipServer[]): readonly SipServer[] {
    return this.#link.reachable(servers);
  }

  #onSip(data: Uint8Array, client: Address): void {
    const { host } = this.protocol;
    if (!host.isActive()) return;
    this.protocol.onSip(data, client, (server) => {
      const count = (this.#unreported.get(server.host) ?? 0) + 1;
      this.#unreported.set(server.host, count);
      if (count === unreportedLimit)
        host.log('warn', 'a server reports nothing; it needs rserpool sara node --address --dispatcher', {
          server: server.host,
        });
      // After the standby has been told, at the end of this turn.
      setImmediate(
        () => void this.#link.forward(udpFrames(data, client, this.#address, this.#datagrams++), server),
      );
    });
  }

  #onReport(datagram: Buffer, from: Address): void {
    const { host, refusals } = this.protocol;
    const server = host.knownServers().find((known) => known.host === from.host);
    const report = readReport(datagram);
    if (server === undefined || report === undefined)
      refusals.drop(server === undefined ? 'wrong-source' : 'malformed', from);
    // A standby listens too: a server does not repeat what it said while no dispatcher served.
    else this.protocol.onReport(report.data, server, report.client);
    this.#unreported.delete(from.host);
  }

  #onHeard({ host, port }: Address): void {
    for (const key of this.#link.sessionsWith({ map: 'announced', key: `${host} . ${port}` }))
      this.protocol.calls.countMedia(key, 'client', 0);
  }
}

/** Two servers may announce the same port, so the client's address tells whose a packet is. Behind NAT, only its host is known. */
function elementsOf(call: Call, shared: Address): readonly MapElement[] {
  const server = call.server.host;
  return announcedFlows(call, shared.host).flatMap(({ port, from }) => {
    const hosts = [...new Set([call.client.host, from?.host ?? ''])].filter((host) => isIPv4(host));
    return hosts.flatMap((host) => [
      { map: 'announced', key: `${host} . ${port}`, server },
      { map: 'expected', key: `${host} . ${port}` },
      ...(from === undefined ? [] : [{ map: 'flows', key: `${host} . ${from.port} . ${port}`, server }]),
    ]);
  });
}

function tableCommands({ port }: Address, device: string): string {
  return `
add map ${table} flows { type ipv4_addr . inet_service . inet_service : ipv4_addr; }
add map ${table} announced { type ipv4_addr . inet_service : ipv4_addr; }
# The keys of announced. Linux 6.1 cannot test whether a map has a key.
add set ${table} expected { type ipv4_addr . inet_service; }
add rule ${table} arrivals udp dport ${port} accept
add rule ${table} arrivals ip frag-off & 0x3fff != 0 accept
add rule ${table} arrivals ip saddr . udp dport @expected update @heard { ip saddr . udp dport }
add rule ${table} arrivals meta l4proto udp fwd ip to ip saddr . udp sport . udp dport map @flows device "${device}"
add rule ${table} arrivals meta l4proto udp fwd ip to ip saddr . udp dport map @announced device "${device}"
# Media may come a moment before its report, and an ICMP error would make some phones give up.
add rule ${table} arrivals meta l4proto udp drop`;
}
