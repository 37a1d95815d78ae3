import {
  type AsapMessage,
  type CalcAppMessage,
  type ComponentStatusReport,
  type DecodeResult,
  type EnrpMessage,
  type FractalMessage,
  type PingPongMessage,
  type ScriptingMessage,
  type WireError,
  decodeAsap,
  decodeCalcApp,
  decodeComponentStatus,
  decodeEnrp,
  decodeFractal,
  decodePingPong,
  decodeScripting,
} from '@rserpool/wire';
import type { CapturedMessage, CaptureProtocol } from './captured-message.ts';
import { type CaptureOptions, MessageReader } from './read-messages.ts';

/** A message in an application's own format. */
export interface ApplicationData {
  readonly type: 'data';
  readonly data: Uint8Array;
}

/** The decoded messages of each protocol. */
interface MessageOf {
  readonly asap: AsapMessage;
  readonly enrp: EnrpMessage;
  readonly fractal: FractalMessage;
  readonly 'ping-pong': PingPongMessage;
  readonly calcapp: CalcAppMessage;
  readonly scripting: ScriptingMessage;
  readonly 'component-status': ComponentStatusReport;
  readonly data: ApplicationData;
}

interface Content<P extends CaptureProtocol> {
  readonly protocol: P;
  readonly type: MessageOf[P]['type'];
  readonly message: MessageOf[P];
  readonly error?: never;
}

type AnyContent = { [P in CaptureProtocol]: Content<P> }[CaptureProtocol];

/** Bytes that are not a valid message of their protocol. */
interface Malformed {
  readonly protocol: CaptureProtocol;
  readonly type: 'malformed';
  readonly message?: never;
  readonly error: WireError;
}

/** A message of a capture. It has either a `message` or an `error`. */
export type DecodedMessage = Omit<CapturedMessage, 'timeNs' | 'protocol'> & {
  /** ISO 8601 in UTC with nanoseconds; undefined if the file has no time. */
  readonly time: string | undefined;
} & (AnyContent | Malformed);

/** Decodes the messages of a pcapng or pcap capture as it arrives. It never throws; see {@link MessageReader}. */
export class CaptureDecoder {
  readonly #reader: MessageReader;
  readonly #onNote: CaptureOptions['onNote'];

  constructor(options: CaptureOptions = {}) {
    this.#reader = new MessageReader(options);
    this.#onNote = options.onNote;
  }

  /** Returns the messages that these bytes complete. The caller must not change the bytes afterwards. */
  *push(bytes: Uint8Array): Generator<DecodedMessage, void> {
    for (const captured of this.#reader.push(bytes)) yield* this.#decode(captured);
  }

  /** Ends the capture. Returns the messages of its last packet if that is truncated. */
  *finish(): Generator<DecodedMessage, void> {
    for (const captured of this.#reader.finish()) yield* this.#decode(captured);
  }

  #decode(captured: CapturedMessage): DecodedMessage[] {
    const { timeNs, ...rest } = captured;
    const content = this.#content(captured);
    if (content.error !== undefined && isFromDraft(captured, content.error)) {
      const text = 'messages in the format of drafts before RFC 5354 are skipped';
      this.#onNote?.({ frame: captured.frame, text, kind: 'draft-format' });
      return [];
    }
    return [{ time: isoTime(timeNs), ...rest, ...content }];
  }

  #content({ protocol, data }: CapturedMessage): AnyContent | Malformed {
    switch (protocol) {
      case 'asap':
        return content(protocol, decodeAsap(data));
      case 'enrp':
        return content(protocol, decodeEnrp(data));
      case 'fractal':
        return content(protocol, decodeFractal(data));
      case 'ping-pong':
        return content(protocol, decodePingPong(data));
      case 'calcapp':
        return content(protocol, decodeCalcApp(data));
      case 'scripting':
        return content(protocol, decodeScripting(data));
      case 'component-status':
        return content(protocol, decodeComponentStatus(data));
      case 'data':
        return { protocol, type: 'data', message: { type: 'data', data } };
    }
  }
}

/**
 * Types of the first parameter in messages of drafts before RFC 5354: pool handle, cookie and checksum. RFC 5354 uses these numbers for
 * parameters that cannot come first.
 */
const draftParameters: ReadonlySet<number> = new Set([0x7, 0xb, 0xd]);
/** The first parameter can follow the message header, the identifiers of sender and receiver, and one more word. */
const firstParameterAtMost = 16;

function isFromDraft({ protocol, data }: CapturedMessage, { offset }: WireError): boolean {
  if ((protocol !== 'asap' && protocol !== 'enrp') || offset === 0 || offset > firstParameterAtMost)
    return false;
  return data[offset] === 0 && draftParameters.has(data[offset + 1] ?? 0);
}

/** Decodes a complete capture; see {@link CaptureDecoder}. */
export function* decodeCapture(
  file: Uint8Array,
  options: CaptureOptions = {},
): Generator<DecodedMessage, void> {
  const decoder = new CaptureDecoder(options);
  yield* decoder.push(file);
  yield* decoder.finish();
}

function content<P extends CaptureProtocol>(
  protocol: P,
  result: DecodeResult<MessageOf[P]>,
): Content<P> | Malformed {
  if (!result.ok) return { protocol, type: 'malformed', error: result.error };
  return { protocol, type: result.message.type, message: result.message };
}

const nsPerSecond = 1_000_000_000n;
/** Range of Date: 100,000,000 days before and after 1970. */
const maxSeconds = 8_640_000_000_000n;

/** Formats a time as ISO 8601 in UTC with nanoseconds; undefined without a time, or if it is out of the range of Date. */
export function isoTime(timeNs: bigint | undefined): string | undefined {
  if (timeNs === undefined) return undefined;
  const fractionNs = ((timeNs % nsPerSecond) + nsPerSecond) % nsPerSecond;
  const seconds = (timeNs - fractionNs) / nsPerSecond;
  if (seconds > maxSeconds || seconds < -maxSeconds) return undefined;
  const wholeSeconds = new Date(Number(seconds) * 1000).toISOString().slice(0, -'.000Z'.length);
  return `${wholeSeconds}.${fractionNs.toString().padStart(9, '0')}Z`;
}
