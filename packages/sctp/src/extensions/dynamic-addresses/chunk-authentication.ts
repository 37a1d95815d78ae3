import type { ControlBlock } from '../../association/control-block.ts';
import type { Path } from '../../association/path.ts';
import { authSizeBytes, decodeAuth, writeAuth } from '../../chunks/auth.ts';
import { ChunkType } from '../../chunks/chunk-type.ts';
import { equalBytes } from '../../port/sctp-host.ts';
import { viewOf } from '../../packet/crc32c.ts';
import { commonHeaderBytes, paddedBytes } from '../../packet/packet-layout.ts';
import type { PacketReader } from '../../packet/packet-reader.ts';
import { PacketWriter } from '../../packet/packet-writer.ts';
import { firstKnownAlgorithm, hmacAlgorithms } from './hmac.ts';
import type { Hmac, HmacAlgorithm } from './hmac.ts';
import type { RememberedHandshake } from './remembered-handshake.ts';
import { associationSharedKey, keyVector } from './shared-key.ts';
import { wellFormed } from './well-formed.ts';

/** Chunk types that the peer must authenticate. */
export const authenticatedChunks = [ChunkType.asconf, ChunkType.asconfAck] as const;

/** These types are ignored in a list (RFC 4895 section 3.2). */
const neverAuthenticated: readonly number[] = [
  ChunkType.init,
  ChunkType.initAck,
  ChunkType.shutdownComplete,
  ChunkType.auth,
];

/** Without endpoint pair shared keys there is only this one (RFC 4895 section 6.2). */
const sharedKeyId = 0;
const hmacOffset = authSizeBytes(0);

/** Authenticated chunks of an association (RFC 4895). */
export class ChunkAuthentication {
  readonly #block: ControlBlock;
  readonly #hmac: Hmac;
  readonly #keyOf: () => Uint8Array;
  /** Most associations never need it. */
  #key: Uint8Array | undefined;
  /** The hash that the peer wants. */
  readonly #algorithm: HmacAlgorithm;
  /** Types that the peer accepts only with authentication, and the same for us. */
  readonly #demanded: ReadonlySet<number>;
  /** The last authenticated packet, and where its authenticated part starts. */
  #authenticated: { readonly packet: PacketReader; readonly start: number } | undefined;

  constructor(block: ControlBlock, { ownRandom, peer }: RememberedHandshake, hmac: Hmac) {
    const algorithm = firstKnownAlgorithm(peer.requestedHmacAlgorithms);
    if (algorithm === undefined) throw new Error('a peer that cannot authenticate');
    this.#block = block;
    this.#hmac = hmac;
    this.#algorithm = algorithm;
    const own = {
      random: ownRandom,
      chunkList: authenticatedChunks,
      requestedHmacAlgorithms: hmacAlgorithms.map(({ id }) => id),
    };
    this.#keyOf = () => associationSharedKey(keyVector(own), keyVector(peer));
    const others = (peer.chunkList ?? []).filter((type) => !neverAuthenticated.includes(type));
    this.#demanded = new Set([...authenticatedChunks, ...others]);
    // ASCONF and ASCONF-ACK chunks are small; all others may have filled their packet.
    if (this.#demanded.size > authenticatedChunks.length)
      block.paths.reserve(authSizeBytes(algorithm.hmacBytes));
    block.finish = (packet) => this.#finish(packet);
  }

  /** An AUTH chunk. If it is wrong, the rest of the packet is ignored (section 6.3). */
  onAuth(packet: PacketReader, path: Path): void {
    if (this.verifies(packet)) return;
    const hmacId = wellFormed(() => decodeAuth(packet))?.hmacId;
    packet.skipRest();
    if (hmacId === undefined || algorithmOf(hmacId) !== undefined) return;
    this.#block.report(path, { code: 'unsupported-hmac-identifier', hmacId });
  }

  /** @param packet its reader at an AUTH chunk, which must be the only one in the packet */
  verifies(packet: PacketReader): boolean {
    const { start } = packet;
    if (this.isAuthenticated(packet)) return this.#authenticated?.start === start;
    const auth = wellFormed(() => decodeAuth(packet));
    const algorithm = auth === undefined ? undefined : algorithmOf(auth.hmacId);
    if (auth?.sharedKeyId !== sharedKeyId || algorithm === undefined) return false;
    if (!equalBytes(this.#hmacOf(packet.bytes, start, algorithm), auth.hmac)) return false;
    this.#authenticated = { packet, start };
    return true;
  }

  /** Whether the chunks after the AUTH chunk are from the peer. */
  isAuthenticated(packet: PacketReader): boolean {
    return this.#authenticated?.packet === packet;
  }

  /** The current packet has been processed. */
  packetDone(): void {
    this.#authenticated = undefined;
  }

  /** Adds an AUTH chunk in front of the first chunk that needs authentication (section 6.2). */
  #finish(packet: PacketWriter): Uint8Array {
    const bytes = packet.finish();
    let at = commonHeaderBytes;
    while (at < bytes.length && !this.#demanded.has(bytes[at] ?? 0))
      at += paddedBytes(packet.view.getUint16(bytes.byteOffset + at + 2));
    if (at >= bytes.length) return bytes;
    const view = viewOf(bytes);
    const { id: hmacId, hmacBytes } = this.#algorithm;
    const header = {
      sourcePort: view.getUint16(0),
      destinationPort: view.getUint16(2),
      verificationTag: view.getUint32(4),
    };
    const writer = new PacketWriter(header, bytes.length + authSizeBytes(hmacBytes));
    writer.copyChunks(bytes.subarray(commonHeaderBytes, at));
    const { end: authAt } = writer;
    const hmacAt = writeAuth(writer, { sharedKeyId, hmacId, hmac: new Uint8Array(hmacBytes) });
    writer.copyChunks(bytes.subarray(at));
    writer.bytes.set(this.#hmacOf(writer.bytes.subarray(0, writer.end), authAt, this.#algorithm), hmacAt);
    return writer.finish();
  }

  /** Covers everything from the AUTH chunk on, with zeros in place of the HMAC itself. */
  #hmacOf(packet: Uint8Array, start: number, { hash, hmacBytes }: HmacAlgorithm): Uint8Array {
    const data = new Uint8Array(packet.subarray(start));
    data.fill(0, hmacOffset, hmacOffset + hmacBytes);
    return this.#hmac(hash, (this.#key ??= this.#keyOf()), data);
  }
}

function algorithmOf(hmacId: number): HmacAlgorithm | undefined {
  return hmacAlgorithms.find(({ id }) => id === hmacId);
}
