import { addressText } from '../address.ts';
import type { Address, SipAddress } from '../address.ts';
import { headerOf, withHeader } from '../text-message.ts';
import type { HeaderField } from '../text-message.ts';
import type { SipMessage } from './sip-message.ts';

/** The tag of a From or To, which names a side of a dialog; empty if it has none. */
export function tagOf(field: string): string {
  return /;\s*tag\s*=\s*([^;,\s]+)/i.exec(field.slice(field.lastIndexOf('>') + 1))?.[1] ?? '';
}

/** The address in a From, To or Contact. */
export function uriOf(field: string): string {
  return /<([^>]*)>/.exec(field)?.[1] ?? field.split(';', 1)[0]?.trim() ?? '';
}

/** The first of the values that a header may hold, and the others. */
function splitFirst(value: string): readonly [first: string, others: string] {
  const comma = value.indexOf(',');
  return comma < 0 ? [value, ''] : [value.slice(0, comma).trim(), value.slice(comma + 1).trim()];
}

/**
 * Notes in a request where it came from, so that its responses find back (RFC 3261 section 18.2.1, RFC 3581 section 4).
 */
export function withSource(headers: readonly HeaderField[], from: Address): readonly HeaderField[] {
  const [via, others] = splitFirst(headerOf({ headers }, 'Via'));
  const plain = via.replaceAll(/;\s*(?:received|rport)(?:\s*=[^;]*)?/gi, '');
  const noted = `${plain};received=${from.host};rport=${from.port}`;
  return withHeader(headers, 'Via', others === '' ? noted : `${noted}, ${others}`);
}

/**
 * The branch of our own Via. It follows from that of the request, so that a request that is sent again, and what cancels or acknowledges it, belong
 * together for the next one too (RFC 3261 section 16.11).
 */
export function branchFrom(request: SipMessage): string {
  const [via] = splitFirst(headerOf(request, 'Via'));
  const branch = /;\s*branch\s*=\s*([^;\s]+)/i.exec(via)?.[1] ?? '';
  if (branch.startsWith('z9hG4bK')) return `${branch}.s`;
  const [number = ''] = headerOf(request, 'CSeq').split(' ', 1);
  return `z9hG4bK${number}.${tagOf(headerOf(request, 'From'))}.s`; // RFC 2543 had no such branches
}

const viaPattern = /^SIP\s*\/\s*2\.0\s*\/\s*(UDP|TCP)\s+(?:\[([^\]]+)\]|([^\s:;]+))(?:\s*:\s*(\d{1,5}))?/i;

/**
 * Where the topmost Via wants a response to go (RFC 3261 section 18.2.2).
 * @returns undefined unless it names an IP address; {@link withSource} makes sure that it does
 */
export function viaAddress({ headers }: Pick<SipMessage, 'headers'>): SipAddress | undefined {
  const [via] = splitFirst(headerOf({ headers }, 'Via'));
  const sentBy = viaPattern.exec(via);
  if (sentBy === null) return undefined;
  const host = /;\s*received\s*=\s*([^;\s]+)/i.exec(via)?.[1] ?? sentBy[2] ?? sentBy[3] ?? '';
  const listeningPort = Number(sentBy[4] ?? 5060);
  const port = Number(/;\s*rport\s*=\s*(\d+)/i.exec(via)?.[1] ?? listeningPort);
  if ([port, listeningPort].some((given) => given < 1 || given > 0xffff)) return undefined;
  return sentBy[1]?.toUpperCase() === 'TCP'
    ? { host, port, transport: 'tcp', listeningPort }
    : { host, port };
}

/** Without the topmost Via, which is ours in a response. */
export function withoutVia(headers: readonly HeaderField[]): readonly HeaderField[] {
  const [, others] = splitFirst(headerOf({ headers }, 'Via'));
  return withHeader(headers, 'Via', others === '' ? undefined : others);
}

/** Without the topmost Routes that lead to us (RFC 3261 section 16.4). */
export function withoutOwnRoutes(headers: readonly HeaderField[], own: Address): readonly HeaderField[] {
  const [route, others] = splitFirst(headerOf({ headers }, 'Route'));
  if (!uriOf(route).includes(addressText(own))) return headers;
  return withoutOwnRoutes(withHeader(headers, 'Route', others === '' ? undefined : others), own);
}

/**
 * Has further requests of a dialog come through us (RFC 3261 section 16.6). If its sides use different transports, each side gets a route of its own
 * (RFC 5658 section 3).
 */
export function recordRoutes(own: Address, from: SipAddress, to: SipAddress): readonly HeaderField[] {
  const transports = from.transport === to.transport ? [to.transport] : [to.transport, from.transport];
  return transports.map((transport) => [
    'Record-Route',
    `<sip:${addressText(own)}${transport === undefined ? '' : `;transport=${transport}`};lr>`,
  ]);
}
