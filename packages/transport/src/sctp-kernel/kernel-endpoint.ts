import type { Association, AssociationHandler } from '@rserpool/pool-engine';
import type { MessageTransport } from '@rserpool/wire';
import type { Readiness } from '../linux/readiness.ts';
import type { SocketAddress } from '../linux/socket-address.ts';
import { KernelAssociation } from './kernel-association.ts';
import type {
  KernelAssociationOptions,
  KernelAssociationOwner,
  KernelConnection,
} from './kernel-association.ts';
import type { KernelSocket, Received } from './kernel-socket.ts';
import type { AssociationChange } from './notification.ts';
import { sctpTransportOf } from '../sctp-udp/sctp-udp-association.ts';
import { SctpFlag } from './sctp-structures.ts';

/**
 * A one-to-many socket that accepts associations and peels off a socket for each. If an association ends before that, its data is read here
 * and passed to it by its identifier.
 */
export class KernelEndpoint implements KernelAssociationOwner {
  readonly local: MessageTransport;
  readonly #options: KernelAssociationOptions;
  readonly #socket: KernelSocket;
  readonly #accept: ((association: Association) => AssociationHandler) | undefined;
  readonly #readiness: Readiness;
  /** All associations that are not down. */
  readonly #associations = new Set<KernelAssociation>();
  /** Associations without their own socket: they are still opening, or ended before they were peeled off. */
  readonly #onSocket = new Map<number, KernelAssociation>();
  /** Associations that were given up before they were up. */
  readonly #abandoned = new Set<number>();
  #isClosed = false;

  /** @param accept undefined for an endpoint that opens a single association, and closes when that is up or down */
  constructor(
    options: KernelAssociationOptions,
    socket: KernelSocket,
    local: MessageTransport,
    accept: ((association: Association) => AssociationHandler) | undefined,
  ) {
    this.#options = options;
    this.#socket = socket;
    this.local = local;
    this.#accept = accept;
    this.#readiness = socket.watch(() => this.#read());
  }

  /** @throws Error with a system code if the attempt cannot start */
  connect(remote: MessageTransport, handler: AssociationHandler): Association {
    const associationId = this.#socket.connect(remote.addresses, remote.port);
    const association = new KernelAssociation(this.#options, this, { local: this.local, remote }, handler);
    this.#associations.add(association);
    this.#onSocket.set(associationId, association);
    return association;
  }

  /** Aborts every association. */
  close(): void {
    for (const association of this.#associations) association.abort();
    this.#closeSocket();
  }

  abandon(association: KernelAssociation): void {
    for (const [associationId, each] of this.#onSocket) {
      if (each !== association) continue;
      this.#abandoned.add(associationId);
      this.#socket.end(associationId, SctpFlag.abort, 'given up');
    }
  }

  restarted(connection: KernelConnection): void {
    const { socket, associationId } = connection;
    if (socket === undefined) return;
    this.#acceptPeer({
      ...connection,
      ...this.#transports(socket, associationId, undefined, connection.remote),
    });
  }

  forget(association: KernelAssociation): void {
    this.#associations.delete(association);
    for (const [associationId, each] of this.#onSocket)
      if (each === association) this.#onSocket.delete(associationId);
    this.#closeWhenDone();
  }

  #read(): void {
    while (!this.#isClosed) {
      const received = this.#socket.receive();
      if (typeof received === 'number') break;
      this.#dispatch(received);
    }
    for (const association of this.#onSocket.values()) association.drained();
  }

  #dispatch(received: Received): void {
    const { associationId } = received;
    if (associationId === undefined || this.#isAbandoned(received, associationId)) return;
    const association = this.#onSocket.get(associationId);
    if (received.type !== 'association-change') association?.receive(received);
    else if (received.state === 'up') this.#onUp(received, association);
    else if (received.state === 'cannot-start') association?.fail('unreachable', 'refused, or no answer');
    else association?.receive(received);
  }

  #onUp(
    received: AssociationChange & { readonly peer: SocketAddress | undefined },
    opening?: KernelAssociation,
  ): void {
    const { associationId, peer } = received;
    const requested = opening?.remote;
    if (opening === undefined && this.#refuses(associationId, peer)) return;
    const socket = this.#socket.peelOff(associationId);
    if (socket !== undefined) this.#onSocket.delete(associationId);
    const transports = this.#transports(socket ?? this.#socket, associationId, peer, requested);
    const connection = { associationId, socket, ...transports };
    if (opening === undefined) this.#acceptPeer(connection);
    else opening.opened(connection);
    this.#closeWhenDone();
  }

  #isAbandoned(received: Received, associationId: number): boolean {
    if (!this.#abandoned.has(associationId)) return false;
    if (received.type === 'association-change' && received.state !== 'up')
      this.#abandoned.delete(associationId);
    return true;
  }

  /** Accepts an association that a peer has opened. */
  #acceptPeer(connection: KernelConnection): void {
    const { socket, associationId } = connection;
    const accept = this.#accept;
    if (accept === undefined || this.#isClosed) {
      socket?.end(associationId, SctpFlag.abort, 'not expected');
      socket?.close();
      return;
    }
    const association = new KernelAssociation(this.#options, this, connection);
    this.#associations.add(association);
    if (socket === undefined) this.#onSocket.set(associationId, association);
    association.accepted(connection, accept);
  }

  #refuses(associationId: number, peer: SocketAddress | undefined): boolean {
    const { maxAssociationsPerEndpoint } = this.#options.limits;
    if (this.#accept !== undefined && this.#associations.size < maxAssociationsPerEndpoint) return false;
    this.#options.log('warn', 'connection refused', {
      text: `more than ${maxAssociationsPerEndpoint} associations`,
      ...peer,
    });
    this.#socket.end(associationId, SctpFlag.abort, 'too many associations');
    return true;
  }

  /** The addresses of both sides, from the kernel. If the association has already ended, only the address in the notification is left. */
  #transports(
    socket: KernelSocket,
    associationId: number,
    peer: SocketAddress | undefined,
    requested: MessageTransport | undefined,
  ): { readonly local: MessageTransport; readonly remote: MessageTransport } {
    const local = transportOf(socket.localAddresses(associationId)) ?? this.local;
    const known =
      transportOf(socket.peerAddresses(associationId)) ?? transportOf(peer === undefined ? [] : [peer]);
    if (known === undefined) return { local, remote: requested ?? sctpTransportOf(0, []) };
    const addresses = new Set([
      ...(requested?.addresses.filter((address) => known.addresses.includes(address)) ?? []),
      ...known.addresses,
    ]);
    return { local, remote: { ...(requested ?? known), addresses: [...addresses] } };
  }

  #closeWhenDone(): void {
    if (this.#accept === undefined && this.#onSocket.size === 0) this.#closeSocket();
  }

  #closeSocket(): void {
    this.#isClosed = true;
    this.#readiness.close();
    this.#socket.close();
  }
}

function transportOf(addresses: readonly SocketAddress[]): MessageTransport | undefined {
  const [first] = addresses;
  return (
    first &&
    sctpTransportOf(
      first.port,
      addresses.map(({ address }) => address),
    )
  );
}
