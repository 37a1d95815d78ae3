import { isNumeric, isPort, isWebSocket } from '../address.ts';
import type { SipAddress } from '../address.ts';
import { headerOf, withHeader } from '../text-message.ts';
import type { HeaderField, TextMessage } from '../text-message.ts';
import { anyConnection, transportAt } from './flows.ts';
import { parameterReader, splitValues, uriAddress } from './sip-fields.ts';
import type { SipMessage } from './sip-message.ts';

const viaPattern =
  /^SIP\s*\/\s*2\.0\s*\/\s*(UDP|TCP|TLS|WSS?)\s+(?:\[([^\]]+)\]|([^\s:;]+))(?:\s*:\s*(\d{1,5}))?/i;
const branchIn = parameterReader('branch');
export const receivedIn = parameterReader('received');
const rportIn = parameterReader('rport');
/** In the Via of a request that came over a connection: its transport, whatever the Via says, and its identity. */
const flowIn = parameterReader('sara-flow');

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
  return uriAddress({ host: parts[2] ?? parts[3] ?? '', port, transport: transportAt(parts[1]) });
}

/**
 * Notes in a request where it came from, so that its responses find back (RFC 3261 section 18.2.1, RFC 3581 section 4). A
 * client behind NAT gets them at its source port even if it did not ask for that, since no other port leads to it.
 */
export function withSource(headers: readonly HeaderField[], from: SipAddress): readonly HeaderField[] {
  const via = topVia({ headers });
  const named = sentBy(via);
  const { host, port, transport, connection } = from;
  const isSymmetric = transport !== undefined || rportIn(via) !== undefined || isBehindNat(named, host);
  const plain = via.replaceAll(
    /("(?:[^"\\]|\\.)*"?)|;\s*(?:received|rport|sara-flow)\s*(?:=[^;]*|(?=;)|$)/gi,
    '$1',
  );
  const needsFlow = transport !== undefined && (connection !== undefined || transport !== named?.transport);
  const flow = needsFlow ? `;sara-flow=${transport}${connection ?? anyConnection}` : '';
  return withTopVia(headers, `${plain};received=${host}${isSymmetric ? `;rport=${port}` : ''}${flow}`);
}

/** A response without the note about the connection, which only the dispatcher needs. */
export function withoutFlow({ start, headers, body }: TextMessage): TextMessage {
  return { start, headers: withTopVia(headers, topVia({ headers }).replace(/;sara-flow=\w*/, '')), body };
}

/** Where the topmost Via wants a response to go (RFC 3261 section 18.2.2). */
export function viaAddress(message: Pick<TextMessage, 'headers'>): SipAddress | undefined {
  const via = topVia(message);
  const named = sentBy(via);
  if (named === undefined) return undefined;
  const { port: listeningPort } = named;
  const host = receivedIn(via) ?? named.host;
  const port = Number(rportIn(via)) || listeningPort;
  if (!isPort(port) || !isPort(listeningPort) || !Number.isInteger(port)) return undefined;
  const flow = via.includes('sara-flow') ? flowIn(via) : undefined;
  const transport = flow === undefined ? named.transport : transportAt(flow);
  if (transport === undefined) return { host, port };
  const connection = flow?.slice(transport.length);
  // The port in the Via is not at this host then, or not for this transport, as behind a TLS terminator.
  if (isBehindNat(named, host) || transport !== named.transport || isWebSocket(named))
    return { host, port, transport, connection: connection ?? anyConnection };
  return { host, port, transport, listeningPort, ...(connection !== undefined && { connection }) };
}

function isBehindNat(named: SipAddress | undefined, sourceHost: string): boolean {
  return named !== undefined && named.host !== sourceHost && isNumeric(named.host);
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
