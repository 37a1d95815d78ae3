import { isNumeric, isPort } from '../address.ts';
import type { SipAddress } from '../address.ts';
import { headerOf, withHeader } from '../text-message.ts';
import type { HeaderField, TextMessage } from '../text-message.ts';
import { parameterReader, splitValues, transportNamed, uriAddress } from './sip-fields.ts';
import type { SipMessage } from './sip-message.ts';

const viaPattern =
  /^SIP\s*\/\s*2\.0\s*\/\s*(UDP|TCP|TLS)\s+(?:\[([^\]]+)\]|([^\s:;]+))(?:\s*:\s*(\d{1,5}))?/i;
const branchIn = parameterReader('branch');
const receivedIn = parameterReader('received');
const rportIn = parameterReader('rport');

export function topVia(message: Pick<TextMessage, 'headers'>): string {
  return splitValues(headerOf(message, 'Via'))[0] ?? '';
}

/** Names the transaction of a message. */
export function branchOf(message: Pick<TextMessage, 'headers'>): string {
  return branchIn(topVia(message)) ?? '';
}

/** The headers with another topmost Via, or without it. */
export function withTopVia(headers: readonly HeaderField[], via: string | undefined): readonly HeaderField[] {
  const others = splitValues(headerOf({ headers }, 'Via')).slice(1);
  if (others.length === 0) return withHeader(headers, 'Via', via);
  return withHeader(headers, 'Via', (via === undefined ? others : [via, ...others]).join(', '));
}

/** Who a Via says that it is. */
export function sentBy(via: string): SipAddress | undefined {
  const parts = viaPattern.exec(via);
  if (parts === null) return undefined;
  const port = parts[4] === undefined ? undefined : Number(parts[4]);
  return uriAddress({ host: parts[2] ?? parts[3] ?? '', port, transport: transportNamed(parts[1]) });
}

/**
 * Notes in a request where it came from, so that its responses find back (RFC 3261 section 18.2.1, RFC 3581 section 4). A
 * client behind NAT gets them at its source port even if it did not ask for that, since no other port leads to it.
 */
export function withSource(headers: readonly HeaderField[], from: SipAddress): readonly HeaderField[] {
  const via = topVia({ headers });
  const host = sentBy(via)?.host ?? '';
  const isSymmetric =
    from.transport !== undefined || rportIn(via) !== undefined || (host !== from.host && isNumeric(host));
  const plain = via.replaceAll(/("(?:[^"\\]|\\.)*"?)|;\s*(?:received|rport)\s*(?:=[^;]*|(?=;)|$)/gi, '$1');
  return withTopVia(headers, `${plain};received=${from.host}${isSymmetric ? `;rport=${from.port}` : ''}`);
}

/** Where the topmost Via wants a response to go (RFC 3261 section 18.2.2). */
export function viaAddress(message: Pick<TextMessage, 'headers'>): SipAddress | undefined {
  const via = topVia(message);
  const named = sentBy(via);
  if (named === undefined) return undefined;
  const { transport, port: listeningPort } = named;
  const host = receivedIn(via) ?? named.host;
  const port = Number(rportIn(via)) || listeningPort;
  if (!isPort(port) || !isPort(listeningPort) || !Number.isInteger(port)) return undefined;
  return transport === undefined ? { host, port } : { host, port, transport, listeningPort };
}

/**
 * The branch of our own Via. It follows from that of the request, so that a request that is sent again, and what cancels or acknowledges it, belong
 * together for the next one too (RFC 3261 section 16.11).
 * @param attempt how many servers have had the request before
 */
export function branchFrom(
  request: Pick<SipMessage, 'headers' | 'cseq' | 'fromTag'>,
  attempt: number,
): string {
  const branch = branchOf(request);
  // RFC 2543 had no such branches.
  const unique = branch.startsWith('z9hG4bK') ? branch : `z9hG4bK${request.cseq}.${request.fromTag}`;
  return `${unique}.s${attempt === 0 ? '' : attempt}`;
}

/** Undoes {@link branchFrom}; undefined for a request that the dispatcher has made up. */
export function attemptIn(branch: string): number | undefined {
  const digits = /\.s(\d*)$/.exec(branch)?.[1];
  return digits === undefined ? undefined : Number(digits);
}
