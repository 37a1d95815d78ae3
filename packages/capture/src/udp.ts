import { componentStatusPort, decodeAsap, decodeComponentStatus, decodeEnrp } from '@rserpool/wire';
import type { Note } from './captured-packet.ts';
import { dataView } from './captured-packet.ts';
import type { CaptureProtocol } from './captured-message.ts';

export interface UdpDatagram {
  readonly sourcePort: number;
  readonly destinationPort: number;
  readonly data: Uint8Array;
}

const headerBytes = 8;

/** Reads a UDP datagram (RFC 768). If it is truncated, returns undefined and adds a note. Checksums are not verified. */
export function readUdp(payload: Uint8Array, note: Note): UdpDatagram | undefined {
  if (payload.length < headerBytes) {
    note('UDP header truncated');
    return undefined;
  }
  const view = dataView(payload);
  const length = view.getUint16(4);
  if (length < headerBytes || length > payload.length) {
    note(`UDP datagram truncated: ${length} bytes announced, ${payload.length} captured`, 'udp-truncated');
    return undefined;
  }
  const data = payload.subarray(headerBytes, length);
  return { sourcePort: view.getUint16(0), destinationPort: view.getUint16(2), data };
}

const ports: ReadonlyMap<number, CaptureProtocol> = new Map([
  [3863, 'asap'],
  [9901, 'enrp'],
  [componentStatusPort, 'component-status'],
]);

/**
 * Determines the protocol of a datagram by its destination port. At other ports, it recognises component status reports and multicast
 * announcements of registrars by their content.
 */
export function udpProtocol(datagram: UdpDatagram, destinationAddress: string): CaptureProtocol | undefined {
  const { data, destinationPort } = datagram;
  const protocol = ports.get(destinationPort);
  if (protocol !== undefined) return protocol;
  if (decodeComponentStatus(data).ok) return 'component-status';
  if (!isMulticast(destinationAddress)) return undefined;
  const asap = decodeAsap(data);
  if (asap.ok && asap.message.type === 'server-announce') return 'asap';
  const enrp = decodeEnrp(data);
  return enrp.ok && enrp.message.type !== 'error' ? 'enrp' : undefined;
}

export function isMulticast(address: string): boolean {
  if (address.includes(':')) return address.toLowerCase().startsWith('ff');
  const first = Number.parseInt(address, 10);
  return first >= 224 && first < 240;
}
