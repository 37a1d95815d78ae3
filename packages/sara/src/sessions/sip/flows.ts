import { isUnroutable } from '@rserpool/runtime/private-addresses';
import { addressText, isSameAddress, isWebSocket, transportName, transports } from '../address.ts';
import type { SipAddress, Transport } from '../address.ts';
import { parseUri } from './sip-fields.ts';

/** In place of an identity that is not known: whichever connection there is with the address. */
export const anyConnection = '';

/** A TCP, TLS or WebSocket connection. */
export interface Flow {
  /** With the identity of the connection. */
  readonly peer: SipAddress;
  /** Whether this end has opened it, so that its peer is known to listen at its address. */
  readonly isOpened: boolean;
}

/**
 * The connections at one address (RFC 5626 section 3.5). A NAT gives the port of a connection that has ended to the next phone,
 * and may give one phone the port that another one says it listens at. So an address alone names no phone.
 */
export class Flows<F extends Flow> {
  readonly #accepted = new Map<string, F>();
  readonly #opened = new Map<string, F>();

  add(flow: F): void {
    this.#mapOf(flow).set(keyOf(flow.peer), flow);
  }

  delete(flow: F): void {
    const key = keyOf(flow.peer);
    if (this.#mapOf(flow).get(key) === flow) this.#mapOf(flow).delete(key);
  }

  /** The connection that leads to a peer: its own, or else one that this end has opened to where it listens. */
  find(peer: SipAddress): F | undefined {
    const { connection = anyConnection } = peer;
    const key = keyOf(peer);
    const own = [this.#opened.get(key), this.#accepted.get(key)].find(
      (flow) => flow !== undefined && (connection === anyConnection || flow.peer.connection === connection),
    );
    const listener = own === undefined ? listenerOf(peer) : undefined;
    return listener === undefined ? own : this.#opened.get(keyOf(listener));
  }

  #mapOf({ isOpened }: F): Map<string, F> {
    return isOpened ? this.#opened : this.#accepted;
  }
}

/** Where a new connection reaches a peer; undefined if only its own connection does. */
export function listenerOf(peer: SipAddress): SipAddress | undefined {
  if (isWebSocket(peer)) return undefined; // RFC 7118 section 5
  const { host, listeningPort, transport = 'tcp' } = peer;
  if (listeningPort !== undefined) return { host, port: listeningPort, transport };
  return peer.connection === undefined ? peer : undefined;
}

/** Whether a message has come the way that is known. A next hop is the same on any connection. */
export function isSameFlow(known: SipAddress, from: SipAddress): boolean {
  return isSameAddress(known, from) && (known.connection === from.connection || listenerOf(known) === known);
}

/** The same peer, to which no connection may be opened. */
export function withoutListener({
  host,
  port,
  transport,
  connection = anyConnection,
}: SipAddress): SipAddress {
  return transport === undefined ? { host, port } : { host, port, transport, connection };
}

/**
 * Where to send a request. A Path without `flow`, which a server may have stored, has a listening port even for a phone behind NAT,
 * where that port is nobody's, or a neighbour's. The phone's Contact gives that away.
 * @param uri the Request-URI
 */
export function wayTo(peer: SipAddress, uri: string): SipAddress {
  if (peer.connection !== undefined || peer.listeningPort === undefined) return peer;
  const { host = '' } = parseUri(uri) ?? {};
  return isUnroutable(host) && host !== peer.host ? withoutListener(peer) : peer;
}

/** The kind of connection whose name a text begins with. */
export function transportAt(text = ''): Transport | undefined {
  return transports.findLast((name) => text.toLowerCase().startsWith(name));
}

function keyOf(peer: SipAddress): string {
  return `${transportName(peer)} ${addressText(peer)}`;
}
