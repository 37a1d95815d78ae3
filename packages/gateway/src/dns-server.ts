import { once } from 'node:events';
import type { Socket } from 'node:net';
import { pipeline } from 'node:stream/promises';
import { isLoopback } from '@rserpool/core';
import { isOnThisMachine, reportWithheld } from './client-machine.ts';
import { type DnsCarrier, dnsResponse } from './engines/dns-response.ts';
import type { HostAndPort } from './engines/server.ts';
import type { Zone } from './engines/zone.ts';
import { type Listener, type ListenOptions, listenStream, listenUdp } from './listener.ts';

/** A TCP connection is closed when it has brought no whole query for this time. */
const idleMs = 10_000;
const lengthBytes = 2;

/** Answers for a zone, over UDP and TCP at the same port. @throws RSerPoolError listen-failed */
export async function startDnsServer(zone: Zone, options: ListenOptions<HostAndPort>): Promise<Listener> {
  const outward = zone.forOtherMachines((pool) => reportWithheld(options.log, pool));
  const respond = (query: Buffer, carrier: DnsCarrier, client: string | undefined): Buffer | undefined => {
    const response = dnsResponse(isOnThisMachine(client) ? zone : outward, query, carrier);
    if (response !== undefined) options.metrics.responses.inc({ code: response.code });
    return response?.bytes;
  };
  // TCP first: for port 0 the system picks a number, and far fewer are taken in UDP.
  const tcp = await listenStream(options, (socket) =>
    serveTcp(socket, (query) => respond(query, 'tcp', socket.remoteAddress)),
  );
  const udp = await listenUdp({ ...options, listen: tcp.bound as HostAndPort }).catch(
    async (thrown: unknown) => {
      await tcp.close(0);
      throw thrown;
    },
  );
  udp.on('message', (query, { address, port }) => {
    const response = respond(query, isLoopback(address) ? 'loopback-udp' : 'udp', address);
    if (response !== undefined && port !== 0) udp.send(response, port, address);
  });
  return {
    address: tcp.address,
    async close() {
      await Promise.all([tcp.close(0), once(udp.close(), 'close')]);
    },
  };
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
