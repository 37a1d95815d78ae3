import type { DataChunk } from '../chunks/data.ts';
import type { SkippedStream } from '../chunks/forward-tsn.ts';
import { Acknowledgement } from './acknowledgement.ts';
import { BudgetShare } from './budget-share.ts';
import type { ControlBlock } from './control-block.ts';
import { Fifo } from './fifo.ts';
import { InboundStreams } from './inbound-streams.ts';
import type { ReceivedMessage } from './message.ts';
import type { Path } from './path.ts';
import { Reassembly } from './reassembly.ts';
import type { ReassembledMessage } from './reassembly.ts';
import { ReceiveWindow } from './receive-window.ts';
import { ReceivedTsns } from './received-tsns.ts';
import { isLaterTsn, nextTsn, tsnDistance } from './serial-number.ts';

/** Gaps in the received data that are remembered; each is a Gap Ack Block of a SACK chunk. Data that would make another gap is dropped. */
const maxRanges = 4_096;

/** The user data of a full packet. */
const smallestWindowBytes = 1_500;

/** Receives DATA chunks, and delivers complete messages to the application in order (RFC 9260 sections 6.2, 6.5 and 6.6). */
export class Receiver {
  readonly #block: ControlBlock;
  readonly #deliver: (message: ReceivedMessage) => void;
  readonly received: ReceivedTsns;
  readonly #reassembly: Reassembly;
  readonly streams: InboundStreams;
  readonly acknowledgement: Acknowledgement;
  /** Complete messages in order, which the application has not read yet. */
  readonly #unread = new Fifo<ReassembledMessage>();
  #paused = false;
  /** User bytes and chunks that wait, for fragments, their turn, or the application. */
  #heldBytes = 0;
  #heldChunks = 0;
  readonly #share: BudgetShare;
  readonly #window: ReceiveWindow;
  /** Of the current packet. */
  #hadData = false;
  #isUrgent = false;

  constructor(block: ControlBlock, initialTsn: number, deliver: (message: ReceivedMessage) => void) {
    this.#block = block;
    this.#deliver = deliver;
    this.received = new ReceivedTsns(initialTsn);
    this.#reassembly = new Reassembly(block.limits.maxReceivedMessageBytes);
    this.streams = new InboundStreams((message) => this.#inOrder(message));
    this.#window = new ReceiveWindow(block);
    this.#share = new BudgetShare(block);
    this.acknowledgement = new Acknowledgement(block, this.received, () => this.windowBytes);
  }

  get heldBytes(): number {
    return this.#heldBytes;
  }

  /** How much the peer may still send. */
  get windowBytes(): number {
    const { maxHeldChunks } = this.#block.limits;
    const receiveWindowBytes = this.#window.sizeBytes;
    if (this.#heldChunks >= maxHeldChunks || this.#share.isUsedUp) return 0;
    const roomBytes = Math.max(0, receiveWindowBytes - this.#heldBytes);
    // A slow application must not make the peer send in small pieces (silly window syndrome, section 6.2).
    const isSilly =
      this.#unread.size > 0 && roomBytes < Math.min(smallestWindowBytes, receiveWindowBytes / 4);
    return isSilly ? 0 : roomBytes;
  }

  pause(): void {
    this.#paused = true;
  }

  /** `deliverUnread` delivers the backlog later, in its own turn. @returns whether there is a backlog */
  resume(): boolean {
    this.#paused = false;
    return this.#unread.size > 0;
  }

  /**
   * The application waits for room, and the peer's window is closed. If ours is filling too, each side may have paused until the other reads. A larger
   * window lets the peer go on.
   */
  makeRoomForPeer(): void {
    if (!this.#paused || 2 * this.#heldBytes < this.#window.sizeBytes) return;
    this.#window.grow();
    this.acknowledgement.windowOpened();
  }

  /** Unread messages stay after the end of the association, because the peer considers them delivered. */
  get hasUnread(): boolean {
    return this.#unread.size > 0;
  }

  get unreadCount(): number {
    return this.#unread.size;
  }

  /** The application has aborted, and wants no more messages. */
  discardUnread(): void {
    while (this.#unread.shift() !== undefined);
  }

  deliverUnread(): void {
    while (!this.#paused) {
      const message = this.#unread.shift();
      if (message === undefined) break;
      this.#release(message);
      this.#deliver(message);
    }
    this.#share.set(this.#heldBytes);
    if (this.#block.state !== 'closed') this.acknowledgement.windowOpened();
  }

  onData(chunk: DataChunk, path: Path): void {
    this.#hadData = true;
    path.receivedBytes += chunk.userData.length;
    if (chunk.immediate || this.received.hasGaps) this.#isUrgent = true; // also when it fills the gap (RFC 5681 section 4.2)
    if (this.received.has(chunk.tsn)) {
      this.#block.counters.duplicatesReceived += 1;
      this.acknowledgement.duplicate(chunk.tsn);
    } else if (!this.#hasRoomFor(chunk)) {
      this.#isUrgent = true;
      this.#checkForDeadlock(chunk);
    } else {
      this.received.add(chunk.tsn);
      this.#block.receivedChunks += 1;
      this.#take(chunk, path);
    }
  }

  /** The peer has abandoned the missing data up to a TSN (RFC 3758 section 3.6). */
  skipTo(tsn: number, streams: readonly SkippedStream[]): void {
    this.#hadData = true;
    this.#isUrgent = true;
    if (!isLaterTsn(tsn, this.received.cumulativeTsn)) return;
    this.received.skipTo(tsn);
    this.#dropUpTo(tsn);
    for (const { streamId, streamSequence } of streams) {
      if (streamId < this.#block.inboundStreams) this.streams.skipTo(streamId, streamSequence);
    }
  }

  /** A packet has been processed. The caller handles the acknowledgement. @returns whether it had DATA */
  packetDone(path: Path): boolean {
    if (!this.#hadData) return false;
    const isUrgent = this.#isUrgent;
    this.#hadData = false;
    this.#isUrgent = false;
    this.#share.set(this.#heldBytes);
    this.acknowledgement.packetArrived(path, isUrgent);
    return true;
  }

  end(): void {
    this.#share.end();
    this.#window.end();
    this.acknowledgement.end();
  }

  /**
   * When the window is closed, chunks beyond everything received are dropped (section 6.2). A chunk that fills a gap is accepted, because it
   * releases the chunks that wait for it. This is bounded too, because no correct peer has more in flight than the window.
   */
  #hasRoomFor({ tsn, userData }: DataChunk): boolean {
    const { maxHeldChunks } = this.#block.limits;
    const receiveWindowBytes = this.#window.sizeBytes;
    const fillsGap = isLaterTsn(this.received.highestTsn, tsn);
    const factor = fillsGap ? 2 : 1;
    if (this.received.rangeCount >= maxRanges && !fillsGap) return false;
    if (tsnDistance(this.received.cumulativeTsn, tsn) > 2 * maxHeldChunks) return false;
    if (this.#heldChunks >= factor * maxHeldChunks || this.#share.isUsedUp) return false;
    return this.#heldBytes === 0 || this.#heldBytes + userData.length <= factor * receiveWindowBytes;
  }

  /**
   * There is no room even for the next TSN, and no other chunk could make room: a single message is larger than the window, or than the rest of
   * the budget.
   */
  #checkForDeadlock({ tsn }: DataChunk): void {
    if (tsn !== nextTsn(this.received.cumulativeTsn) || this.#unread.size > 0) return;
    this.#block.events.abortWith([{ code: 'out-of-resource' }]);
  }

  #take(chunk: DataChunk, path: Path): void {
    if (chunk.streamId >= this.#block.inboundStreams) {
      this.#block.report(path, { code: 'invalid-stream-identifier', streamId: chunk.streamId });
      return;
    }
    if (this.#reassembly.isStranded(chunk)) {
      this.#dropUpTo(chunk.tsn);
      return;
    }
    this.#heldBytes += chunk.userData.length;
    this.#heldChunks += 1;
    const message = this.#reassembly.add(chunk);
    if (message === 'incomplete') return;
    if (typeof message !== 'string' && this.streams.add(message)) return;
    const reason =
      typeof message === 'string' ? `DATA: ${message}` : 'DATA: stream sequence number used twice';
    this.#block.events.abortWith([{ code: 'protocol-violation', info: new TextEncoder().encode(reason) }]);
  }

  #dropUpTo(tsn: number): void {
    const { sizeBytes, chunkCount } = this.#reassembly.dropUpTo(tsn);
    this.#heldBytes -= sizeBytes;
    this.#heldChunks -= chunkCount;
  }

  #inOrder(message: ReassembledMessage): void {
    if (this.#block.state === 'closed') return; // an earlier message made the application abort
    if (this.#paused || this.#unread.size > 0) {
      this.#unread.push(message);
      return;
    }
    this.#release(message);
    this.#deliver(message);
  }

  #release({ data, chunkCount }: ReassembledMessage): void {
    this.#window.read(data.length);
    this.#heldBytes -= data.length;
    this.#heldChunks -= chunkCount;
  }
}
