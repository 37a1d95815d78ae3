// There is a second form for the heads of ordinary calls and results, since JSON takes a tenth of a call's CPU time: a byte for the
// type, then numbers in LEB128, and texts behind their length (docs/reference/formats/calls.md).
import { PayloadProtocol } from '@rserpool/pool-engine';
import type { Message } from '@rserpool/pool-engine';
import { allocate, borrowUtf8, decodeUtf8 } from '@rserpool/pool-engine/internal';
import type { Answer, CallHead, CallReply, CallRequest, Received } from './call-messages.ts';
import { isHistoryName } from './history-name.ts';
import { unpack } from './packed/unpack.ts';
import {
  fitsShortCall,
  fitsShortHeld,
  fitsShortJournal,
  fitsShortOpen,
  fitsShortResult,
} from './short-head-fields.ts';
import { decodeText } from './values.ts';
import type { EncodedValue } from './values.ts';

const shortType = { call: 1, result: 2, detailedResult: 3, open: 4, journal: 5, held: 6 } as const;
const flag = { firm: 1, whole: 2, sorted: 4 } as const;
const resultFlag = { effect: 1, text: 2, finished: 4, packed: 8 } as const;

/** @returns undefined if the message needs a head in JSON */
export function shortMessage(
  head: CallRequest | CallReply,
  value: EncodedValue,
  cookie?: Uint8Array,
): Message | undefined {
  if (head.type === 'held' && fitsShortHeld(head))
    return writer.begin(shortType.held).number(head.id).number(head.segments).end();
  if (
    head.type === 'journal' &&
    fitsShortJournal(head) &&
    cookie === undefined &&
    typeof value !== 'string'
  ) {
    const { id, state, awaits = -1, awaitsAll = false } = head;
    writer.begin(shortType.journal).number(id).number(state);
    return writer
      .number(awaits + 1)
      .number(Number(awaitsAll))
      .bytes(value)
      .end();
  }
  if (head.type === 'result' && (typeof value !== 'object' || head.isPacked === true))
    return shortResult(head, value, cookie);
  if (typeof value === 'object') return undefined;
  if (head.type === 'open' && head.maxAgeMs !== 0 && fitsShortOpen(head)) {
    writer
      .begin(shortType.open)
      .number(head.session)
      .number(Number(head.token === true));
    return writer
      .number(head.maxAgeMs ?? 0)
      .text(head.history)
      .bytes(cookie)
      .end();
  }
  if (head.type !== 'call' || !isOrdinary(head)) return undefined;
  const { id, session = 0, at = 0, left = 0, firm, whole, sorted, method, key } = head;
  const flags =
    (firm === true ? flag.firm : 0) | (whole === true ? flag.whole : 0) | (sorted === true ? flag.sorted : 0);
  writer.begin(shortType.call).number(id).number(session).number(at).number(left).number(flags);
  return writer.text(method).text(key).end(value);
}

function shortResult(head: Answer, value: EncodedValue, cookie?: Uint8Array): Message | undefined {
  const { id, state, effect, history, isText, isPacked, finished } = head;
  if (!fitsShortResult(head)) return undefined;
  const flags =
    (effect === true ? resultFlag.effect : 0) |
    (isText === true ? resultFlag.text : 0) |
    (isPacked === true ? resultFlag.packed : 0) |
    (finished === true ? resultFlag.finished : 0);
  const isDetailed = flags !== 0 || history !== undefined;
  writer
    .begin(isDetailed ? shortType.detailedResult : shortType.result)
    .number(id)
    .number(state);
  if (isDetailed) writer.number(flags).text(history);
  return writer.bytes(cookie).end(value);
}

function isOrdinary(head: CallHead): boolean {
  const { attempt, received, taken, left } = head;
  return attempt === 1 && received + taken === 0 && left !== undefined && fitsShortCall(head);
}

/** Gathers the head of one message at a time in a buffer that it keeps, so that only the message itself is allocated. */
class Writer {
  #buffer = new Uint8Array(256);
  #at = 0;

  begin(type: number): this {
    this.#at = 0;
    return this.number(type);
  }

  number(number: number): this {
    this.#reserve(8);
    for (; number >= 128; number = Math.floor(number / 128)) this.#buffer[this.#at++] = 128 + (number % 128);
    this.#buffer[this.#at++] = number;
    return this;
  }

  bytes(bytes: Uint8Array | undefined): this {
    this.number(bytes?.length ?? 0);
    if (bytes === undefined) return this;
    this.#reserve(bytes.length);
    this.#buffer.set(bytes, this.#at);
    this.#at += bytes.length;
    return this;
  }

  text(text = ''): this {
    if (!isShortAscii(text)) return this.bytes(borrowUtf8(text));
    this.number(text.length).#reserve(text.length);
    for (let index = 0; index < text.length; index++) this.#buffer[this.#at++] = text.charCodeAt(index);
    return this;
  }

  /** A long value is copied only once. */
  end(value: EncodedValue = ''): Message {
    if (typeof value === 'string' && isShortAscii(value)) return this.text(value).#message();
    const long = typeof value === 'string' ? borrowUtf8(value) : value;
    return this.number(long.length).#message(long);
  }

  #message(long?: Uint8Array): Message {
    const data = allocate(this.#at + (long?.length ?? 0));
    if (this.#at > 128) data.set(this.#buffer.subarray(0, this.#at));
    else for (let at = 0; at < this.#at; at++) data[at] = this.#buffer[at] ?? 0;
    if (long !== undefined) data.set(long, this.#at);
    return { payloadProtocolId: PayloadProtocol.unspecified, streamId: 0, data };
  }

  #reserve(sizeBytes: number): void {
    if (this.#at + sizeBytes <= this.#buffer.length) return;
    const larger = new Uint8Array(2 * (this.#at + sizeBytes));
    larger.set(this.#buffer);
    this.#buffer = larger;
  }
}

const writer = new Writer();

function isShortAscii(text: string): boolean {
  if (text.length > 64) return false;
  for (let index = 0; index < text.length; index++) if (text.charCodeAt(index) > 127) return false;
  return true;
}

/** Its methods throw for a message that is cut off. */
class Reader {
  readonly #data: Uint8Array;
  #at = 1;

  constructor(data: Uint8Array) {
    this.#data = data;
  }

  number(): number {
    for (let number = 0, scale = 1; scale < 2 ** 53; scale *= 128) {
      const byte = this.#data[this.#at++] ?? 128;
      number += (byte % 128) * scale;
      if (byte < 128 && Number.isSafeInteger(number)) return number;
    }
    throw new RangeError('not a number');
  }

  bytes(): Uint8Array | undefined {
    const start = this.#skipPart();
    return start === this.#at ? undefined : this.#data.subarray(start, this.#at);
  }

  text(): string | undefined {
    const start = this.#skipPart();
    return start === this.#at ? undefined : decodeUtf8(this.#data, start, this.#at);
  }

  history(): string | undefined {
    const name = this.text();
    if (name === undefined || isHistoryName(name)) return name;
    throw new RangeError('not the name of a history');
  }

  /** Reads the value, which is last. */
  received<Head>(head: Head, cookie?: Uint8Array, isText = false): Received<Head> {
    const encoded = this.text();
    if (this.#at !== this.#data.length) throw new RangeError('too long');
    return { head, value: encoded === undefined || isText ? encoded : decodeText(encoded), encoded, cookie };
  }

  /** Reads a packed value, which is last. */
  receivedPacked<Head>(head: Head, cookie: Uint8Array | undefined): Received<Head> {
    const encoded = this.#data.subarray(this.#skipPart());
    if (this.#at !== this.#data.length) throw new RangeError('too long');
    return { head, value: unpack(encoded), encoded, cookie };
  }

  #skipPart(): number {
    const lengthBytes = this.number();
    this.#at += lengthBytes;
    if (this.#at > this.#data.length) throw new RangeError('cut off');
    return this.#at - lengthBytes;
  }
}

export function isShortCall(data: Uint8Array): boolean {
  return data[0] === shortType.call;
}

/** @returns undefined if its head is not short @throws Error if it is malformed */
export function readShortRequest(data: Uint8Array): Received<CallRequest> | undefined {
  if (isShortCall(data)) return readCall(new Reader(data));
  if (data[0] === shortType.held) return readHeld(new Reader(data));
  return data[0] === shortType.open ? readOpen(new Reader(data)) : undefined;
}

function readHeld(reader: Reader): Received<CallRequest> {
  return reader.received({ type: 'held', id: reader.number(), segments: reader.number() });
}

function readJournal(reader: Reader): Received<CallReply> {
  const [id, state, awaits] = [reader.number(), reader.number(), reader.number() - 1];
  const awaitsAll = reader.number() === 1;
  const encoded = reader.bytes();
  const { head } = reader.received<Answer>({
    type: 'journal',
    id,
    state,
    awaits: awaits < 0 ? undefined : awaits,
    awaitsAll,
  });
  return { head, value: encoded, encoded, cookie: undefined };
}

function readOpen(reader: Reader): Received<CallRequest> {
  const session = reader.number();
  const token = reader.number() === 1 || undefined;
  const maxAgeMs = reader.number() || undefined;
  return reader.received(
    { type: 'open', session, token, maxAgeMs, history: reader.history() },
    reader.bytes(),
  );
}

function readCall(reader: Reader): Received<CallRequest> {
  const id = reader.number();
  const session = reader.number() || undefined;
  const at = reader.number();
  const left = reader.number();
  const flags = reader.number();
  const method = reader.text() ?? '';
  const key = reader.text();
  const firm = (flags & flag.firm) !== 0;
  const whole = (flags & flag.whole) !== 0;
  const sorted = (flags & flag.sorted) !== 0;
  return reader.received({
    type: 'call',
    id,
    method,
    attempt: 1,
    received: 0,
    taken: 0,
    session,
    key,
    at,
    left,
    firm,
    whole,
    sorted,
  });
}

/** @returns undefined if its head is not short @throws Error if it is malformed */
export function readShortReply(data: Uint8Array): Received<CallReply> | undefined {
  if (data[0] === shortType.journal) return readJournal(new Reader(data));
  if (data[0] !== shortType.result && data[0] !== shortType.detailedResult) return undefined;
  const reader = new Reader(data);
  const id = reader.number();
  const state = reader.number();
  if (data[0] === shortType.result) return reader.received({ type: 'result', id, state }, reader.bytes());
  const flags = reader.number();
  const effect = (flags & resultFlag.effect) !== 0 || undefined;
  const finished = (flags & resultFlag.finished) !== 0 || undefined;
  const head = { type: 'result', id, state, effect, finished, history: reader.history() } as const;
  if ((flags & resultFlag.packed) !== 0) return reader.receivedPacked(head, reader.bytes());
  return reader.received(head, reader.bytes(), (flags & resultFlag.text) !== 0);
}
