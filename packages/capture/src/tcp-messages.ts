import { FrameDecoder, type FramedMessage } from '@rserpool/wire';
import type { CaptureLimits } from './capture-limits.ts';
import type { Note } from './captured-packet.ts';
import { TcpStream } from './tcp.ts';
import type { TcpSegment } from './tcp.ts';

/** Pool users can use ASAP over TCP without framing at this port (RFC 5352 section 2.1). */
const asapPort = 3863;

interface Direction {
  readonly stream: TcpStream;
  /** Undefined after invalid framing: the connection uses another protocol, or began before the capture. */
  decoder: FrameDecoder | undefined;
  /** The connection uses our framing, so later errors are worth a note. */
  framed: boolean;
  /** Its share of {@link CaptureLimits.maxPendingBytes}. */
  pendingBytes: number;
}

/** Finds messages with our framing in TCP connections, and skips all other connections. */
export class TcpMessages {
  readonly #limits: CaptureLimits;
  /** The one that has been idle longest comes first. */
  readonly #directions = new Map<string, Direction>();
  #pendingBytes = 0;

  constructor(limits: CaptureLimits) {
    this.#limits = limits;
  }

  /**
   * Returns the messages that this segment completes.
   * @param key identifies one direction between two endpoints
   */
  add(key: string, segment: TcpSegment, note: Note): FramedMessage[] {
    const direction = this.#direction(key, segment, note);
    const { stream } = direction;
    if (direction.decoder === undefined) return [];
    for (const piece of stream.add(segment)) direction.decoder.push(piece.slice());
    if (stream.broken) {
      if (direction.framed) note('TCP connection: bytes are missing from the capture, the rest is skipped');
      direction.decoder = undefined;
    }
    const messages = this.#messages(direction, note);
    const pendingBytes =
      direction.decoder === undefined ? 0 : direction.decoder.bufferedBytes + stream.waitingBytes;
    this.#pendingBytes += pendingBytes - direction.pendingBytes;
    direction.pendingBytes = pendingBytes;
    while (this.#pendingBytes > this.#limits.maxPendingBytes) this.#dropOldest(note);
    return messages;
  }

  #direction(key: string, segment: TcpSegment, note: Note): Direction {
    const known = this.#directions.get(key);
    const reopened = segment.synchronize && known?.stream.initialSequenceNumber !== segment.sequenceNumber;
    if (known !== undefined) this.#drop(key, known);
    if (known !== undefined && !reopened) {
      this.#pendingBytes += known.pendingBytes;
      this.#directions.set(key, known); // moves it to the end
      return known;
    }
    if (this.#directions.size >= this.#limits.maxTcpStreams) this.#dropOldest(note);
    const { sourcePort, destinationPort } = segment;
    const decoder = new FrameDecoder({
      maxMessageBytes: this.#limits.maxPendingBytes,
      acceptBareAsap: sourcePort === asapPort || destinationPort === asapPort,
    });
    const direction = { stream: new TcpStream(segment), decoder, framed: false, pendingBytes: 0 };
    this.#directions.set(key, direction);
    return direction;
  }

  #messages(direction: Direction, note: Note): FramedMessage[] {
    const messages: FramedMessage[] = [];
    let frame = direction.decoder?.next();
    while (frame !== undefined) {
      if (frame.type === 'malformed') {
        if (direction.framed) note(`TCP framing: ${frame.text}`, `tcp-framing-${frame.code}`);
        direction.decoder = undefined;
        break;
      }
      if (frame.type === 'data') messages.push(frame.message);
      direction.framed = true;
      frame = direction.decoder?.next();
    }
    return messages;
  }

  #dropOldest(note: Note): void {
    for (const [key, direction] of this.#directions) {
      this.#drop(key, direction);
      if (direction.framed) note('too many TCP connections: the one that has been idle longest is dropped');
      return;
    }
  }

  #drop(key: string, direction: Direction): void {
    this.#directions.delete(key);
    this.#pendingBytes -= direction.pendingBytes;
  }
}
