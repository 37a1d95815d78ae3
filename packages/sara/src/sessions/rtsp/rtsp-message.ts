import { headerOf, unescaped, writeMessage } from '../text-message.ts';
import type { TextMessage } from '../text-message.ts';

/** Whether a request was accepted; undefined for a request, and for an answer that says only that it will take time. */
export function isAccepted({ start }: TextMessage): boolean | undefined {
  const status = /^RTSP\/\d\.\d ([2-6])\d\d/.exec(start)?.[1];
  return status === undefined ? undefined : status === '2';
}

/** An answer in place of a server. */
export function refusalOf(request: TextMessage, status: string): Uint8Array {
  const version = request.start.split(' ').at(-1) ?? '';
  const headers = [['CSeq', headerOf(request, 'CSeq')]] as const;
  return writeMessage({ start: `${version} ${status}`, headers, body: '' });
}

/** URL of a request. */
export function urlOf({ start }: TextMessage): string {
  return start.split(' ', 2)[1] ?? '';
}

/** The path in the URL of a request, the same however it is written, and without the query, which may hold a password. */
export function pathOf(request: TextMessage): string {
  const path = /^rtsp[su]?:\/\/[^/?]*([^?]{0,1024})/i.exec(urlOf(request))?.[1] ?? '';
  return unescaped(path).replace(/\/$/, '');
}

/** A server that says more keeps the ports of a vanished viewer no longer than this. */
const maxTimeoutSeconds = 3_600;

/** The Session header (RFC 2326 section 12.37); undefined without one. */
export function sessionIn({
  headers,
}: TextMessage): { readonly id: string; readonly timeoutMs: number | undefined } | undefined {
  const value = headers.find(([name]) => name.toLowerCase() === 'session')?.[1] ?? '';
  const id = /^[^;\s]{1,256}/.exec(value)?.[0];
  const seconds = Number(/;\s*timeout\s*=\s*(\d+)/i.exec(value)?.[1]);
  const timeoutMs = seconds > 0 ? 1_000 * Math.min(seconds, maxTimeoutSeconds) : undefined;
  return id === undefined ? undefined : { id, timeoutMs };
}

/** `host:port` of a URL; undefined if it names none. */
export function authorityOf(url: string): string | undefined {
  return /^rtspu?:\/\/(?:[^/@]*@)?([^/@]+)/i.exec(url)?.[1];
}

/** The message, with another `host:port` in its URLs where they have one of these. */
export function withAuthority(message: TextMessage, named: readonly string[], other: string): TextMessage {
  const change = (text: string): string =>
    text.replaceAll(/(rtspu?:\/\/)([^/\s;,"]+)/gi, (url, scheme: string, authority: string) =>
      named.includes(authority) ? scheme + other : url,
    );
  const headers = message.headers.map(([name, value]) => [name, change(value)] as const);
  return { ...message, headers, body: change(message.body) };
}

/** Where a side takes RTP and RTCP. */
export interface PortPair {
  readonly rtp: number;
  readonly rtcp: number;
}

type PortsName = 'client_port' | 'server_port';

/** Ports in a Transport header (RFC 2326 section 12.39); undefined if it does not name them. */
export function portsIn(transport: string, name: PortsName): PortPair | undefined {
  const [, first, last] = portsPattern(name).exec(transport) ?? [];
  const rtp = Number(first);
  const rtcp = last === undefined ? rtp + 1 : Number(last);
  return [rtp, rtcp].every((port) => port > 0 && port <= 0xffff) ? { rtp, rtcp } : undefined;
}

/** The Transport header with other ports: a pair, or the first one alone, as it was. */
export function withPorts(transport: string, name: PortsName, { rtp, rtcp }: PortPair): string {
  return transport.replaceAll(new RegExp(portsPattern(name), 'gi'), (_ports, _first, last?: string) =>
    last === undefined ? `${name}=${rtp}` : `${name}=${rtp}-${rtcp}`,
  );
}

function portsPattern(name: PortsName): RegExp {
  return new RegExp(`\\b${name}=(\\d{1,5})(?:-(\\d{1,5}))?`, 'i');
}

/** The Transport header with another machine as source or destination where it names this one. */
export function withHost(transport: string, host: string, other: string): string {
  return transport.replaceAll(/\b(source|destination)=([^;,\s]+)/gi, (given, name: string, named: string) =>
    named === host ? `${name}=${other}` : given,
  );
}
