import type { ErrorCause } from '../causes/error-cause.ts';
import type { InitParameters } from '../chunks/init.ts';
import type { SctpHost } from '../port/sctp-host.ts';
import type { PacketReader } from '../packet/packet-reader.ts';
import type { ControlBlock } from './control-block.ts';
import type { DataTransfer } from './data-transfer.ts';
import type { Path } from './path.ts';
import type { PeerAddresses } from './peer-addresses.ts';
import type { SctpAssociation } from './sctp-association.ts';

/** A part of SCTP beyond RFC 9260. The application passes it to an endpoint, and the core does not know it. It works if the peer supports it too. */
export interface SctpExtension {
  /** Chunk types that it handles. Both sides announce theirs (RFC 5061 section 4.2.7). */
  readonly chunkTypes: readonly number[];
  /** Its other parameters in an INIT or INIT ACK. Called once per handshake. */
  initParameters(host: SctpHost): Partial<InitParameters>;
  /** Why it refuses a peer with this INIT or INIT ACK. Absent: it refuses none. */
  refuses?(peer: InitParameters): readonly ErrorCause[] | undefined;
  /** What it has to remember from the handshake. The accepting side keeps this only in the state cookie. Absent: nothing. */
  remember?(own: InitParameters, peer: InitParameters): Uint8Array;
  /** For an association that has just come up. @returns undefined if the peer does not support the extension */
  attach(association: ExtendedAssociation, heard: Heard): AttachedExtension | undefined;
}

/** What an extension knows of the handshake. */
export interface Heard {
  /** Chunk types beyond RFC 9260 that the peer takes. */
  readonly chunkTypes: readonly number[];
  /** As `remember` has made it. */
  readonly remembered: Uint8Array;
}

/** An extension that an application can call. */
export interface UsableExtension<Attached extends AttachedExtension> extends SctpExtension {
  /** The extension's state for this association; undefined until it is up, and if the peer does not support the extension. */
  of(association: SctpAssociation): Attached | undefined;
}

/** An extension that works if the peer supports all of its chunk types. */
export function usableExtension<Attached extends AttachedExtension>(
  told: Pick<SctpExtension, 'chunkTypes' | 'initParameters'>,
  attach: (extended: ExtendedAssociation) => Attached,
): UsableExtension<Attached> {
  const attachedTo = new WeakMap<SctpAssociation, Attached>();
  return {
    ...told,
    attach: (extended, heard) => {
      if (!told.chunkTypes.every((type) => heard.chunkTypes.includes(type))) return undefined;
      const attached = attach(extended);
      attachedTo.set(extended.association, attached);
      return attached;
    },
    of: (association) => attachedTo.get(association),
  };
}

/** What an extension sees of an association. */
export interface ExtendedAssociation {
  readonly association: SctpAssociation;
  readonly block: ControlBlock;
  readonly transfer: DataTransfer;
  readonly peerAddresses: PeerAddresses;
}

/** An extension at work. */
export interface AttachedExtension {
  /** A chunk of one of its types. Throws MalformedChunk. */
  onChunk(packet: PacketReader, path: Path): void;
  /** A packet of the peer has been processed, or something was given up. */
  onProgress(): void;
  /**
   * Whether a packet with the right tag is from the peer, although its source address is unknown. Absent: never. Rewinds the reader to the
   * first chunk.
   */
  admits?(packet: PacketReader): boolean;
  /** It can announce new addresses of ours to the peer while the association is up. Absent: it cannot. */
  readonly changesAddresses?: boolean;
  /** The link has other addresses than before. */
  onAddressesChanged?: () => void;
  /** An ERROR chunk. */
  onPeerError?(causes: readonly ErrorCause[]): void;
  /** The association is down: no timer is left. */
  end(): void;
}
