// HAProxy's PROXY protocol, versions 1 and 2: a header that tells a server who the client is.
import { formatIpv6, parseIpv4, parseIpv6 } from '@rserpool/wire';
import type { HostAndPort } from './server.ts';

/** The two ends of the client's own connection. Both are IPv4, or both IPv6. */
export interface Route {
  readonly source: HostAndPort;
  readonly destination: HostAndPort;
}

export type ProxyVersion = 'v1' | 'v2';

/** A header has no route if it comes from a health check or a Unix socket. */
type Decoded = { readonly sizeBytes: number; readonly route?: Route } | 'incomplete' | 'invalid';

const v1 = { signature: Buffer.from('PROXY '), maxBytes: 107 };
const v2 = {
  signature: Buffer.from('\r\n\r\n\0\r\nQUIT\n'),
  fixedBytes: 16,
  local: 0x20,
  proxy: 0x21,
  tcp4: 0x11,
  tcp6: 0x21,
};

export function encodeProxyHeader(version: ProxyVersion, route: Route | undefined): Buffer {
  if (route === undefined)
    return version === 'v1'
      ? Buffer.from('PROXY UNKNOWN\r\n')
      : Buffer.of(...v2.signature, v2.local, 0, 0, 0);
  const { source, destination } = route;
  const isIpv6 = source.host.includes(':');
  if (version === 'v1') {
    const fields = [isIpv6 ? 'TCP6' : 'TCP4', source.host, destination.host, source.port, destination.port];
    return Buffer.from(`PROXY ${fields.join(' ')}\r\n`);
  }
  const ends = [source, destination];
  const block = [
    ...ends.flatMap(({ host }) => hostBytes(host)),
    ...ends.flatMap(({ port }) => [port >> 8, port & 0xff]),
  ];
  return Buffer.of(...v2.signature, v2.proxy, isIpv6 ? v2.tcp6 : v2.tcp4, 0, block.length, ...block);
}

/** Reads a header of either version from the first bytes of a connection. */
export function decodeProxyHeader(bytes: Buffer): Decoded {
  const mayBe = (signature: Buffer): boolean =>
    signature.subarray(0, bytes.length).equals(bytes.subarray(0, signature.length));
  if (mayBe(v1.signature)) return decodeV1(bytes);
  return mayBe(v2.signature) ? decodeV2(bytes) : 'invalid';
}

function decodeV1(bytes: Buffer): Decoded {
  const end = bytes.subarray(0, v1.maxBytes).indexOf('\r\n');
  if (end < 0) return bytes.length < v1.maxBytes ? 'incomplete' : 'invalid';
  const sizeBytes = end + 2;
  const line = bytes.toString('latin1', v1.signature.length, end);
  if (line.startsWith('UNKNOWN')) return { sizeBytes };
  const [, family, from = '', to = '', fromPort, toPort] =
    /^TCP([46]) ([\da-fA-F:.]+) ([\da-fA-F:.]+) (\d+) (\d+)$/.exec(line) ?? [];
  const source = { host: from, port: Number(fromPort) };
  const destination = { host: to, port: Number(toPort) };
  const isValid = ({ host, port }: HostAndPort): boolean =>
    port <= 0xffff && hostBytes(host).length === (family === '4' ? 4 : 16);
  return isValid(source) && isValid(destination) ? { sizeBytes, route: { source, destination } } : 'invalid';
}

function decodeV2(bytes: Buffer): Decoded {
  if (bytes.length < v2.fixedBytes) return 'incomplete';
  const [command, family] = bytes.subarray(v2.signature.length);
  if (command !== v2.local && command !== v2.proxy) return 'invalid';
  const sizeBytes = v2.fixedBytes + bytes.readUInt16BE(v2.fixedBytes - 2);
  if (bytes.length < sizeBytes) return 'incomplete';
  if (command === v2.local || (family !== v2.tcp4 && family !== v2.tcp6)) return { sizeBytes };
  const block = bytes.subarray(v2.fixedBytes, sizeBytes); // TLVs may follow the ports
  const width = family === v2.tcp4 ? 4 : 16;
  if (block.length < 2 * width + 4) return 'invalid';
  const end = (index: number): HostAndPort => ({
    host: hostText(block.subarray(index * width, (index + 1) * width)),
    port: block.readUInt16BE(2 * width + 2 * index),
  });
  return { sizeBytes, route: { source: end(0), destination: end(1) } };
}

/** Empty if it is no IP address. */
function hostBytes(host: string): number[] {
  const ipv4 = parseIpv4(host);
  if (ipv4 >= 0) return [24, 16, 8, 0].map((shift) => (ipv4 >>> shift) & 0xff);
  const groups = new Uint16Array(8);
  return parseIpv6(host, groups) ? [...groups].flatMap((group) => [group >> 8, group & 0xff]) : [];
}

function hostText(bytes: Buffer): string {
  if (bytes.length === 4) return bytes.join('.');
  return formatIpv6(Uint16Array.from({ length: 8 }, (_, index) => bytes.readUInt16BE(2 * index)));
}
