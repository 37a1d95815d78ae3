/** Describes messages that a peer should send. */
export interface Sending {
  readonly count: number;
  readonly sizeBytes: number;
  /** Message number n goes to stream n modulo this. */
  readonly streams: number;
  readonly unordered?: boolean;
  readonly payloadProtocolId: number;
  /** Pause between two messages. Default: none. */
  readonly paceMs?: number;
}

/** Statistics of the messages that a peer has received. */
export interface Tally {
  readonly messages: number;
  readonly bytes: number;
  /** Messages with wrong content. */
  readonly corrupt: number;
  readonly duplicates: number;
  /** Messages that arrived after a later one of the same stream. Ignore this for unordered messages. */
  readonly disordered: number;
  readonly payloadProtocolIds: readonly number[];
  readonly streams: readonly number[];
  /** The longest time between two messages. */
  readonly longestGapMs: number;
}

export interface ArrivedMessage {
  readonly data: Uint8Array;
  readonly streamId: number;
  readonly payloadProtocolId: number;
}

/** The content of message `number`: its low byte, its high byte, and further bytes that depend on the number. */
export function numberedMessage(number: number, sizeBytes: number): Uint8Array {
  const data = new Uint8Array(sizeBytes);
  for (let position = 2; position < sizeBytes; position += 1) data[position] = number + position;
  data[0] = number;
  if (sizeBytes > 1) data[1] = number >> 8;
  return data;
}

/** Counts and checks received messages. */
export class TallyKeeper {
  #messages = 0;
  #bytes = 0;
  #corrupt = 0;
  #duplicates = 0;
  #disordered = 0;
  #longestGapMs = 0;
  #lastMs: number | undefined;
  readonly #payloadProtocolIds = new Set<number>();
  readonly #seen = new Set<number>();
  readonly #lastOfStream = new Map<number, number>();

  get messages(): number {
    return this.#messages;
  }

  add({ data, streamId, payloadProtocolId }: ArrivedMessage): void {
    const nowMs = performance.now();
    this.#longestGapMs = Math.max(this.#longestGapMs, nowMs - (this.#lastMs ?? nowMs));
    this.#lastMs = nowMs;
    const number = (data[0] ?? 0) + 256 * (data[1] ?? 0);
    this.#messages += 1;
    this.#bytes += data.length;
    this.#payloadProtocolIds.add(payloadProtocolId);
    if (Buffer.compare(data, numberedMessage(number, data.length)) !== 0) this.#corrupt += 1;
    if (this.#seen.has(number)) this.#duplicates += 1;
    this.#seen.add(number);
    if (number < (this.#lastOfStream.get(streamId) ?? 0)) this.#disordered += 1;
    this.#lastOfStream.set(streamId, number);
  }

  tally(): Tally {
    return {
      messages: this.#messages,
      bytes: this.#bytes,
      corrupt: this.#corrupt,
      duplicates: this.#duplicates,
      disordered: this.#disordered,
      payloadProtocolIds: [...this.#payloadProtocolIds],
      streams: [...this.#lastOfStream.keys()].sort((a, b) => a - b),
      longestGapMs: Math.round(this.#longestGapMs),
    };
  }
}

/** The expected tally when all messages have arrived. */
export function completeTally({ count, sizeBytes, streams, payloadProtocolId }: Sending): Partial<Tally> {
  return {
    messages: count,
    bytes: count * sizeBytes,
    corrupt: 0,
    duplicates: 0,
    payloadProtocolIds: [payloadProtocolId],
    streams: Array.from({ length: streams }, (_, streamId) => streamId),
  };
}
