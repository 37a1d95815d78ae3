import type { Socket } from 'node:net';
import { pipeline } from 'node:stream/promises';
import { withinNetworks } from '@rserpool/runtime/networks';
import { privateNetworks } from '@rserpool/runtime/private-addresses';
import { isOnThisMachine, reportWithheld } from './client-machine.ts';
import { type DnsCarrier, dnsResponse } from './engines/dns-response.ts';
import type { HostAndPort } from './engines/server.ts';
import type { Zone } from './engines/zone.ts';
import { invalid } from './gateway-error.ts';
import { type Listener, type ListenOptions, listenStream } from './listener.ts';
import { listenUdp, type UdpClient } from './udp-listener.ts';

export interface DnsServerOptions extends ListenOptions<HostAndPort> {
  /**
   * The networks that get up to 8,192 bytes over UDP, besides loopback. Anybody can forge a query that directs such an answer
   * at them, so the default is the private ones.
   */
  readonly largeUdpTo?: readonly string[] | undefined;
}

/** A TCP connection is closed when it has brought no whole query for this time. */
const idleMs = 10_000;
const lengthBytes = 2;
const maxBindTries = 20;
const truncationLogIntervalMs = 60_000;

/** Answers for a zone, over UDP and TCP at the same port. @throws RSerPoolError listen-failed, invalid-argument */
export async function startDnsServer(zone: Zone, options: DnsServerOptions): Promise<Listener> {
  const { log, metrics, largeUdpTo = privateNetworks } = options;
  const takesLargeUdp = withinNetworks(['127.0.0.0/8', '::1', ...largeUdpTo], (problem) =>
    invalid(`network: ${problem}`),
  );
  const outward = zone.forOtherMachines((pool) => reportWithheld(log, pool));
  const quietUntilMs = { udp: 0, tcp: 0 };
  let connectionCount = 0;
  const respond = (query: Buffer, carrier: DnsCarrier, flow: string, client?: string): Buffer | undefined => {
    const visible = isOnThisMachine(client) ? zone : outward;
    const response = dnsResponse(visible, query, carrier, flow);
    if (response === undefined) return undefined;
    metrics.responses.count(response.code);
    const { truncated } = response;
    if (truncated !== undefined) response.rotate?.();
    const protocol = carrier === 'tcp' ? 'tcp' : 'udp';
    if (truncated?.type === 'SRV' && performance.now() >= quietUntilMs[protocol]) {
      quietUntilMs[protocol] = performance.now() + truncationLogIntervalMs;
      log('warn', 'answer truncated', { text: truncationText(carrier), name: truncated.name, client });
    }
    return response.bytes;
  };
  const serveUdp = (query: Buffer, client: UdpClient): void => {
    const response = respond(
      query,
      takesLargeUdp(client.host) ? 'large-udp' : 'udp',
      client.flow,
      client.host,
    );
    if (response !== undefined) client.answer(response);
  };
  const serveConnection = (socket: Socket): void => {
    const flow = `tcp ${++connectionCount}`;
    serveTcp(socket, (query) => respond(query, 'tcp', flow, socket.remoteAddress));
  };
  return listenTcpAndUdp(options, serveConnection, serveUdp);
}

/** For port 0, the system picks a port that is free for TCP only. If it is taken for UDP, this asks for another. */
async function listenTcpAndUdp(
  options: ListenOptions<HostAndPort>,
  onConnection: (socket: Socket) => void,
  onDatagram: (datagram: Buffer, client: UdpClient) => void,
): Promise<Listener> {
  for (let tries = 1; ; tries++) {
    const tcp = await listenStream(options, onConnection);
    try {
      const udp = await listenUdp({ ...options, listen: tcp.bound as HostAndPort }, onDatagram);
      return {
        address: tcp.address,
        async close() {
          await Promise.all([tcp.close(0), udp.close(0)]);
        },
      };
    } catch (thrown) {
      await tcp.close(0);
      if (options.listen.port !== 0 || tries === maxBindTries) throw thrown;
    }
  }
}

function truncationText(carrier: DnsCarrier): string {
  if (carrier === 'tcp') return 'not all servers fit into a DNS message; split the pool, or shorten its name';
  // Resolvers ask again over TCP, but HAProxy uses a part of the pool without a word.
  const remedy = `a larger accepted_payload_size${carrier === 'udp' ? ' and --large-udp-to' : ''}, or a nameserver with tcp@`;
  return `not all servers fit into a UDP answer; if the client is HAProxy, it needs ${remedy}`;
}

/** Each message has its length in front (RFC 1035 section 4.2.2). */
function serveTcp(socket: Socket, respond: (query: Buffer) => Buffer | undefined): void {
  const idle = setTimeout(() => socket.destroy(), idleMs);
  socket.on('close', () => clearTimeout(idle));
  async function* responses(): AsyncGenerator<Buffer> {
    let bytes = Buffer.alloc(0);
    for await (const chunk of socket.iterator({ destroyOnReturn: false })) {
      bytes = Buffer.concat([bytes, chunk as Buffer]);
      while (bytes.length >= lengthBytes && bytes.length >= lengthBytes + bytes.readUInt16BE()) {
        const end = lengthBytes + bytes.readUInt16BE();
        const response = respond(bytes.subarray(lengthBytes, end));
        if (response === undefined) return;
        bytes = bytes.subarray(end);
        idle.refresh();
        yield Buffer.concat([Buffer.of(response.length >> 8, response.length & 0xff), response]);
      }
    }
  }
  pipeline(responses, socket).catch(() => socket.destroy());
}
