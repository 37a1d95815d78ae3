import { ChunkType } from '../chunks/chunk-type.ts';
import { writeHeartbeat } from '../chunks/heartbeat.ts';
import { commonHeaderBytes } from '../packet/packet-layout.ts';
import { equalBytes, randomWords } from '../port/sctp-host.ts';
import type { ControlBlock } from './control-block.ts';
import type { Path } from './path.ts';

/** Each probe follows this many packets with DATA. So it needs no timer, and only associations that gain from it send any. */
const packetsBetweenProbes = 64;
/** MAX_PROBES, PROBE_TIMER and PMTU_RAISE_TIMER. */
const maxProbes = 3;
const probeWaitMs = 1_000;
const raiseWaitMs = 600_000;
/** The peer's window must hold this many packets, for Fast Retransmit. */
const leastPacketsInWindow = 8;

interface Search {
  probe: { readonly nonce: Uint8Array; readonly sizeBytes: number } | undefined;
  unanswered: number;
  notBeforeMs: number;
}

/**
 * Path MTU discovery without ICMP (RFC 8899): a size is used once a HEARTBEAT that was padded to it has been answered. A larger packet holds more
 * chunks, not larger ones: see {@link Path.safePacketBytes}.
 */
export class MtuDiscovery {
  readonly #block: ControlBlock;
  readonly #mostBytes: number;
  #searches: WeakMap<Path, Search> | undefined;
  #packets = 0;

  constructor(block: ControlBlock, peerWindowBytes: number) {
    this.#block = block;
    this.#mostBytes = peerWindowBytes / leastPacketsInWindow;
  }

  /** A packet with DATA had no room for all that waits. On one machine chunks grow, and must fit every path, so idle ones get probes too. */
  onFullPacket(): void {
    this.#packets += 1;
    if (this.#packets % packetsBetweenProbes !== 0) return;
    for (const path of this.#block.paths.all) if (path.works) this.#probe(path);
  }

  /** A HEARTBEAT ACK. */
  onAnswer(info: Uint8Array): void {
    for (const path of this.#block.paths.all) {
      const search = this.#searches?.get(path);
      if (search?.probe !== undefined && equalBytes(search.probe.nonce, info))
        this.#use(path, search, search.probe.sizeBytes);
    }
  }

  /** T3-rtx has expired, or the route has changed. The path may now drop large packets in silence, so the search begins anew. */
  fallBack(path: Path): void {
    const search = this.#searches?.get(path);
    if (search !== undefined) this.#use(path, search, path.basePacketBytes);
  }

  #use(path: Path, search: Search, sizeBytes: number): void {
    this.#block.paths.resize(path, sizeBytes);
    search.probe = undefined;
    search.unanswered = 0;
    search.notBeforeMs = 0;
  }

  #probe(path: Path): void {
    const block = this.#block;
    const search = this.#searches?.get(path) ?? { probe: undefined, unanswered: 0, notBeforeMs: 0 };
    const nowMs = block.host.nowMs();
    // With room reserved for an AUTH chunk, a probe would not have the size of the packets that it stands for.
    if (nowMs < search.notBeforeMs || path.basePacketBytes !== block.link.maxPacketBytes(path.address))
      return;
    const sizeBytes = block.link.nextPacketBytes?.(path.address, path.maxPacketBytes);
    if (sizeBytes === undefined || sizeBytes > this.#mostBytes) return;
    (this.#searches ??= new WeakMap()).set(path, search);
    search.probe ??= { nonce: randomWords(block.host, 2), sizeBytes };
    search.unanswered += 1;
    search.notBeforeMs = nowMs + (search.unanswered % maxProbes === 0 ? raiseWaitMs : probeWaitMs);
    const packet = block.packet(path, block.remoteTag, sizeBytes - commonHeaderBytes);
    writeHeartbeat(packet, 'heartbeat', search.probe.nonce);
    packet.startChunk(ChunkType.pad, 0, packet.roomBytes);
    block.send(path, packet, undefined, 'forbid');
  }
}
