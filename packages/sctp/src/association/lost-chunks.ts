import type { OutboundChunk } from './outbound-chunk.ts';
import { isLaterTsn } from './serial-number.ts';

/** Chunks marked for retransmission, lowest TSN first. Chunks that have been acknowledged since are skipped. */
export class LostChunks {
  #chunks: OutboundChunk[] = [];
  #first = 0;

  add(chunk: OutboundChunk): void {
    // Mostly it belongs at the end, but not if it is lost again, or on another path.
    let index = this.#chunks.length;
    while (index > this.#first && isLaterTsn(this.#chunks[index - 1]?.tsn ?? chunk.tsn, chunk.tsn))
      index -= 1;
    this.#chunks.splice(index, 0, chunk);
  }

  get first(): OutboundChunk | undefined {
    if (this.#chunks.length === 0) return undefined;
    for (; this.#first < this.#chunks.length; this.#first += 1) {
      const chunk = this.#chunks[this.#first];
      if (chunk?.state === 'lost') return chunk;
    }
    this.#chunks = [];
    this.#first = 0;
    return undefined;
  }

  /** The first one was sent. */
  removeFirst(): void {
    this.#first += 1;
  }
}
