import { join } from './capture-input.ts';
import type { CaptureLimits } from './capture-limits.ts';
import type { Note } from './captured-packet.ts';
import type { DataChunk } from './sctp.ts';

/** Added to the size of each waiting fragment, so that many small ones also reach the limit. */
const fragmentOverheadBytes = 64;

/** A complete user message. */
export interface SctpMessage {
  readonly payloadProtocolId: number;
  readonly data: Uint8Array;
}

/**
 * Turns DATA chunks into user messages. It skips retransmissions, which have the same transmission sequence number in the same direction of
 * an association, and joins fragments, which have consecutive numbers (RFC 9260 section 6.9).
 */
export class SctpMessages {
  readonly #limits: CaptureLimits;
  readonly #seen: RecentMap<string, true>;
  /** Fragments of incomplete messages by direction and sequence number, oldest first. */
  readonly #fragments = new Map<string, DataChunk>();
  #pendingBytes = 0;

  constructor(limits: CaptureLimits) {
    this.#limits = limits;
    this.#seen = new RecentMap(limits.maxRememberedChunks);
  }

  /**
   * Returns the message if this chunk completes one.
   * @param direction identifies one direction of one association
   */
  add(direction: string, chunk: DataChunk, note: Note): SctpMessage | undefined {
    const key = fragmentKey(direction, chunk.sequenceNumber);
    if (this.#seen.get(key)) return undefined;
    this.#seen.set(key, true);
    if (chunk.beginning && chunk.ending) return chunk;
    this.#fragments.set(key, { ...chunk, data: chunk.data.slice() });
    this.#pendingBytes += cost(chunk);
    const parts = this.#completeRun(direction, chunk);
    if (parts !== undefined) return this.#join(direction, parts, note);
    if (this.#pendingBytes > this.#limits.maxPendingBytes) this.#dropOldest(note);
    return undefined;
  }

  /** Adds a note about messages that are still incomplete. */
  finish(note: Note): void {
    if (this.#fragments.size > 0)
      note(`${this.#fragments.size} fragments belong to incomplete SCTP messages`, 'sctp-fragments-missing');
  }

  /**
   * Returns all fragments of the message that contains `chunk`, or undefined while some are missing. It searches in both directions
   * alternately and stops at the first gap, so the shorter side determines the cost, in whatever order the fragments arrive.
   */
  #completeRun(direction: string, chunk: DataChunk): DataChunk[] | undefined {
    const before: DataChunk[] = [];
    const after: DataChunk[] = [];
    let first = chunk;
    let last = chunk;
    while (!first.beginning || !last.ending) {
      if (!first.beginning) {
        const previous = this.#fragments.get(fragmentKey(direction, first.sequenceNumber - 1));
        if (previous === undefined || previous.ending) return undefined;
        before.push(previous);
        first = previous;
      }
      if (!last.ending) {
        const next = this.#fragments.get(fragmentKey(direction, last.sequenceNumber + 1));
        if (next === undefined || next.beginning) return undefined;
        after.push(next);
        last = next;
      }
    }
    return [...before.reverse(), chunk, ...after];
  }

  #join(direction: string, parts: readonly DataChunk[], note: Note): SctpMessage | undefined {
    const sizeBytes = parts.reduce((sum, part) => sum + part.data.length, 0);
    const pieces = parts.map((part) => part.data);
    for (const part of parts) {
      this.#fragments.delete(fragmentKey(direction, part.sequenceNumber));
      this.#pendingBytes -= cost(part);
    }
    const [first] = parts;
    if (first === undefined) return undefined;
    if (parts.some((part) => part.streamId !== first.streamId || part.unordered !== first.unordered)) {
      note('fragments of an SCTP message have different streams');
      return undefined;
    }
    return { payloadProtocolId: first.payloadProtocolId, data: join(pieces, sizeBytes) };
  }

  /** Drops half of them at once, because a Map becomes slow if entries are removed one by one from its front. */
  #dropOldest(note: Note): void {
    note('too many fragments of incomplete SCTP messages: the older half is dropped');
    for (const [key, chunk] of this.#fragments) {
      if (this.#pendingBytes <= this.#limits.maxPendingBytes / 2) return;
      this.#fragments.delete(key);
      this.#pendingBytes -= cost(chunk);
    }
  }
}

function cost(chunk: DataChunk): number {
  return chunk.data.length + fragmentOverheadBytes;
}

function fragmentKey(direction: string, sequenceNumber: number): string {
  return `${direction}#${sequenceNumber >>> 0}`;
}

/**
 * A map that keeps at least the latest `capacity` keys, and at most twice as many. It drops older keys a generation at a time.
 */
export class RecentMap<K, V> {
  readonly #capacity: number;
  #current = new Map<K, V>();
  #previous = new Map<K, V>();

  constructor(capacity: number) {
    this.#capacity = capacity;
  }

  get(key: K): V | undefined {
    return this.#current.get(key) ?? this.#previous.get(key);
  }

  set(key: K, value: V): void {
    if (this.#current.size >= this.#capacity && !this.#current.has(key)) {
      this.#previous = this.#current;
      this.#current = new Map();
    }
    this.#current.set(key, value);
  }
}
