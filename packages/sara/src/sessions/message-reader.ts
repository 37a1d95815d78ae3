import { isToken, linesIn, token, trimmed } from './text-message.ts';

/** Longest message of SIP or RTSP over TCP. A connection with a longer one is closed. */
export const maxMessageBytes = 65_536;

/** A piece of what a connection carries. */
export interface Part {
  /**
   * 'frames' are packets of streams between the messages (RFC 2326 section 10.12). With a 'ping', a client asks whether its connection still works
   * (RFC 5626 section 4.4.1).
   */
  readonly kind: 'message' | 'frames' | 'ping';
  readonly data: Uint8Array;
  /** How many there are. */
  readonly frames?: number;
}

const problem = 'neither SIP nor RTSP, or too long';
const frameMark = 0x24; // '$'
const version = String.raw`(?:SIP|RTSP)/\d\.\d`;
const startLine = new RegExp(String.raw`^(?:${token} [^ \t\r\n]+ ${version}|${version} \d{3}(?: .*)?)$`, 'i');

/** Cuts the bytes of a TCP connection into messages of SIP or RTSP (RFC 3261 section 18.3). */
export class MessageReader {
  #data: Buffer = Buffer.alloc(0);

  /** @param data belongs to this reader from now on */
  push(data: Uint8Array): void {
    const isFirst = this.#data.length === 0; // as it often is with video
    this.#data = isFirst
      ? Buffer.from(data.buffer, data.byteOffset, data.length)
      : Buffer.concat([this.#data, data]);
  }

  /** Bytes that nobody has taken yet. */
  get heldBytes(): number {
    return this.#data.length;
  }

  /**
   * Takes the next piece.
   * @returns undefined if it has not arrived completely
   * @throws Error if this is neither SIP nor RTSP, or too long: nobody can tell where the next message begins
   */
  next(): Part | undefined {
    const data = this.#data;
    if (data.length === 0) return undefined;
    if (data[0] === frameMark) return this.#takeFrames();
    const text = data.toString('latin1', 0, 4);
    if (text === '\r\n\r\n') return this.#take(4, 'ping');
    if ('\r\n\r\n'.startsWith(text)) return undefined;
    if (text.startsWith('\r\n')) this.#data = data.subarray(2); // before a message (RFC 3261 section 7.5)
    return this.#takeMessage();
  }

  #takeMessage(): Part | undefined {
    const headEnd = this.#data.indexOf('\r\n\r\n');
    const head = this.#data.toString('latin1', 0, headEnd < 0 ? undefined : headEnd);
    if (headEnd < 0) {
      if (isToken(head.charAt(0)) && head.length <= maxMessageBytes) return undefined;
      throw new Error(problem);
    }
    const [start = '', ...lines] = linesIn(head);
    const field = lines.find((line) => /^(?:content-length|l)[ \t]*:/i.test(line));
    const length = field === undefined ? '0' : trimmed(field.slice(field.indexOf(':') + 1));
    const sizeBytes = headEnd + 4 + Number(length);
    if (!startLine.test(start) || !/^\d+$/.test(length) || sizeBytes > maxMessageBytes)
      throw new Error(problem);
    return sizeBytes > this.#data.length ? undefined : this.#take(sizeBytes, 'message');
  }

  /** All frames that have arrived, together. */
  #takeFrames(): Part | undefined {
    let end = 0;
    let frames = 0;
    while (this.#data[end] === frameMark && end + 4 <= this.#data.length) {
      const next = end + 4 + this.#data.readUInt16BE(end + 2);
      if (next > this.#data.length) break;
      end = next;
      frames++;
    }
    return end === 0 ? undefined : { ...this.#take(end, 'frames'), frames };
  }

  #take(sizeBytes: number, kind: Part['kind']): Part {
    const data = this.#data.subarray(0, sizeBytes);
    this.#data = this.#data.subarray(sizeBytes);
    return { kind, data };
  }
}
