import { Alarm } from '../association/alarm.ts';
import type { AttachedExtension, ExtendedAssociation, UsableExtension } from '../association/extension.ts';
import type { Path } from '../association/path.ts';
import { nextTsn } from '../association/serial-number.ts';
import type { SctpAssociation } from '../association/sctp-association.ts';
import type { ErrorCause } from '../causes/error-cause.ts';
import { addressOfferType } from '../chunks/address-offer.ts';
import { decodeAsconfAck } from '../chunks/asconf-ack.ts';
import { ChunkType } from '../chunks/chunk-type.ts';
import type { InitParameters } from '../chunks/init.ts';
import { randomWords } from '../port/sctp-host.ts';
import type { PacketReader } from '../packet/packet-reader.ts';
import { SctpError } from '../sctp-error.ts';
import { ChunkAuthentication, authenticatedChunks } from './dynamic-addresses/chunk-authentication.ts';
import { GainedAddresses } from './dynamic-addresses/gained-addresses.ts';
import type { GainedAddressesOptions } from './dynamic-addresses/gained-addresses.ts';
import { hmacAlgorithms } from './dynamic-addresses/hmac.ts';
import type { Hmac } from './dynamic-addresses/hmac.ts';
import { OwnChanges } from './dynamic-addresses/own-changes.ts';
import type { OwnChange } from './dynamic-addresses/own-changes.ts';
import { PeerChanges } from './dynamic-addresses/peer-changes.ts';
import {
  authenticationOf,
  decodeHandshake,
  encodeHandshake,
  randomBytes,
  speaksOfAsconf,
} from './dynamic-addresses/remembered-handshake.ts';

export type { Hmac } from './dynamic-addresses/hmac.ts';
export type { AddressChangeOutcome } from './dynamic-addresses/own-changes.ts';

/** A new address may get its route a moment later. */
const routeWaitMs = 250;

/** Called with the result of a change, and with the peer's reasons if it refuses. */
type OnDone = OwnChange['onDone'];

/** Changes the addresses of an association while it is up (RFC 5061), with authenticated chunks (RFC 4895). */
export class DynamicAddresses implements AttachedExtension {
  readonly changesAddresses = true;
  onAddressesChanged?: () => void;
  #retry: Alarm | undefined;
  #gained: GainedAddresses | undefined;
  readonly #extended: ExtendedAssociation;
  readonly #authentication: ChunkAuthentication;
  readonly #peerChanges: PeerChanges;
  readonly #ownChanges: OwnChanges;

  constructor(extended: ExtendedAssociation, authentication: ChunkAuthentication) {
    this.#extended = extended;
    this.#authentication = authentication;
    const { transmitter, receiver } = extended.transfer;
    this.#peerChanges = new PeerChanges(extended, nextTsn(receiver.received.cumulativeTsn));
    this.#ownChanges = new OwnChanges(extended.block, transmitter);
  }

  /**
   * Announces another address of ours, which the link already has. It is used once the peer has answered.
   * @throws SctpError address-not-available, invalid-argument, closed
   */
  addAddress(address: string, onDone: OnDone = () => undefined): void {
    if (!this.#extended.block.link.localAddresses.includes(address))
      throw new SctpError('address-not-available', `addAddress: expected one of the link's, got ${address}`);
    if (this.#ownChanges.expectedAddresses.has(address))
      throw new SctpError('invalid-argument', `addAddress: expected a new address, got ${address}`);
    this.#ask('addAddress', { kind: 'add-address', address, onDone });
  }

  /**
   * Removes an address of ours. Nothing is sent from it any more, but the link should keep it until the peer has answered.
   * @throws SctpError invalid-argument, also for the last one; closed
   */
  deleteAddress(address: string, onDone: OnDone = () => undefined): void {
    this.#expectOwn('deleteAddress', address);
    if (this.#ownChanges.expectedAddresses.size === 1)
      throw new SctpError('invalid-argument', `deleteAddress: expected a further address, got the last`); // section 5.3, F5
    this.#ask('deleteAddress', { kind: 'delete-address', address, onDone });
  }

  /** Asks the peer to send to this address of ours if possible. @throws SctpError invalid-argument, closed */
  requestPrimary(address: string, onDone: OnDone = () => undefined): void {
    this.#expectOwn('requestPrimary', address); // section 5.4
    this.#ask('requestPrimary', { kind: 'set-primary-address', address, onDone });
  }

  /** Replaces the addresses that the machine has lost by those from which it now reaches the peer. */
  followMachine(): void {
    const { host, link, paths } = this.#extended.block;
    const known = [...this.#ownChanges.expectedAddresses];
    const gone = known.filter((address) => !link.localAddresses.includes(address));
    const sources = new Set(
      paths.all.flatMap((path) =>
        paths.isUnproven(path) ? [] : (link.routes?.sourceTo(path.address) ?? []),
      ),
    );
    const added = [...sources].filter((address) => !known.includes(address));
    const isMove = gone.length === known.length;
    if (isMove && added.length === 0) {
      (this.#retry ??= new Alarm(host, () => this.followMachine())).set(routeWaitMs);
      return;
    }
    // After a move, a NAT may stand between us. Only the peer sees which address we have for it.
    const change = { onDone: () => undefined, isWildcard: isMove && added.length === 1 };
    for (const address of added) this.#ownChanges.ask({ ...change, kind: 'add-address', address });
    for (const address of gone) this.#ownChanges.ask({ ...change, kind: 'delete-address', address });
  }

  /** For `mobility`. @internal */
  followGainedAddresses(options: GainedAddressesOptions): GainedAddresses {
    return (this.#gained = new GainedAddresses(this.#extended.block, this.#ownChanges, options));
  }

  onChunk(packet: PacketReader, path: Path): void {
    if (packet.type === ChunkType.auth) this.#authentication.onAuth(packet, path);
    else if (packet.type === addressOfferType) this.#gained?.onOfferChunk(packet, path);
    else if (!this.#authentication.isAuthenticated(packet))
      packet.skipRest(); // section 5.2, D5
    else if (packet.type === ChunkType.asconf) this.#onAsconf(packet, path);
    else this.#ownChanges.onAcknowledgement(decodeAsconfAck(packet));
  }

  #onAsconf(packet: PacketReader, path: Path): void {
    this.#peerChanges.onAsconf(packet, path);
    this.#gained?.addRouted(); // the peer may have taken an offer
  }

  /** An authenticated ASCONF chunk may come from an address that it only adds (section 5.2, D2). */
  admits(packet: PacketReader): boolean {
    packet.rewind();
    const isPeers =
      isNext(packet, ChunkType.auth) &&
      this.#authentication.verifies(packet) &&
      isNext(packet, ChunkType.asconf) &&
      this.#peerChanges.isOfPeer(packet);
    packet.rewind();
    return isPeers;
  }

  onPeerError(causes: readonly ErrorCause[]): void {
    this.#ownChanges.onPeerError(causes);
  }

  onProgress(): void {
    this.#authentication.packetDone();
    this.#peerChanges.onProgress();
  }

  end(): void {
    this.#retry?.end();
    this.#gained?.end();
    this.#ownChanges.end();
  }

  #expectOwn(what: string, address: string): void {
    const own = this.#ownChanges.expectedAddresses;
    if (own.has(address)) return;
    const expected = `an own address that the peer has (${[...own].join(', ')})`;
    throw new SctpError('invalid-argument', `${what}: expected ${expected}, got ${address}`);
  }

  #ask(what: string, change: OwnChange): void {
    const { state } = this.#extended.block;
    if (state === 'closed' || state === 'shutdown-ack-sent')
      throw new SctpError('closed', `${what}: expected an association that is up, got one that is ${state}`);
    const onDone: OnDone = (...result) =>
      this.#extended.association.runCallback({ name: what, call: () => change.onDone(...result) });
    this.#ownChanges.ask({ ...change, onDone });
  }
}

/** Dynamic addresses (RFC 5061), for the option `extensions` of an endpoint. @param hmac such as `nodeHmac` */
export function dynamicAddresses(hmac: Hmac): UsableExtension<DynamicAddresses> {
  const attachedTo = new WeakMap<SctpAssociation, DynamicAddresses>();
  return {
    chunkTypes: [ChunkType.auth, ...authenticatedChunks],
    initParameters: (host) => ({
      random: randomWords(host, randomBytes / 4),
      chunkList: authenticatedChunks,
      requestedHmacAlgorithms: hmacAlgorithms.map(({ id }) => id),
    }),
    refuses: refusalOf,
    remember: encodeHandshake,
    attach: (extended, { remembered }) => {
      const handshake = decodeHandshake(remembered);
      if (handshake === undefined) return undefined;
      const authentication = new ChunkAuthentication(extended.block, handshake, hmac);
      if (!handshake.peerTakesAsconf) return authenticationAlone(authentication);
      const attached = new DynamicAddresses(extended, authentication);
      attachedTo.set(extended.association, attached);
      return attached;
    },
    of: (association) => attachedTo.get(association),
  };
}

/** For a peer that authenticates chunks, or wants ours authenticated, but does not support dynamic addresses. */
function authenticationAlone(authentication: ChunkAuthentication): AttachedExtension {
  return {
    onChunk: (packet, path) => {
      if (packet.type === ChunkType.auth) authentication.onAuth(packet, path);
      else packet.skipRest();
    },
    onProgress: () => authentication.packetDone(),
    end: () => undefined,
  };
}

function isNext(packet: PacketReader, type: number): boolean {
  return packet.next() && packet.type === type;
}

/** A peer that supports ASCONF chunks must authenticate (RFC 5061 section 6), with a random number of the right length (RFC 4895 section 6.1). */
function refusalOf(peer: InitParameters): readonly ErrorCause[] | undefined {
  const isWrong = peer.random !== undefined && peer.random.length !== randomBytes;
  const isOpen = speaksOfAsconf(peer) && authenticationOf(peer) === undefined;
  if (!isWrong && !isOpen) return undefined;
  const reason = isWrong ? `RANDOM: expected ${randomBytes} bytes` : 'ASCONF without AUTH';
  return [{ code: 'protocol-violation', info: new TextEncoder().encode(reason) }];
}
