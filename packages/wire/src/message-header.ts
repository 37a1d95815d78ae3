import { deviations, type Profile } from './deviations.ts';
import { CauseCode } from './parameters/operation-error.ts';
import { ParameterReader } from './parameters/parameter-reader.ts';
import { ParameterWriter } from './parameters/parameter-writer.ts';
import type { DecodeResult } from './wire-error.ts';

/*
 * The frame of ASAP and ENRP messages (RFC 5354 section 4):
 *
 *    0                   1                   2                   3
 *    0 1 2 3 4 5 6 7 8 9 0 1 2 3 4 5 6 7 8 9 0 1 2 3 4 5 6 7 8 9 0 1
 *   +---------------+---------------+-------------------------------+
 *   | Message Type  |   Msg Flags   |        Message Length         |
 *   +---------------+---------------+-------------------------------+
 *   :                         Message Value                         :
 *   +---------------------------------------------------------------+
 *
 * Flags that a message does not define are sent as zero and ignored on receipt.
 */

const actionBits = 0xc0;
const stopAndReport = 0x40; // 00 means stop in silence; 10 and 11 are reserved and treated the same

/** How one type of message is read and written. */
interface MessageFormat<Message> {
  /** The message's type on the wire. */
  readonly code: number;
  /** Reads everything after the header; null if a required part is missing. */
  read(reader: ParameterReader): Message | null;
  /** Writes everything after the header. May set the writer's flags. */
  write(writer: ParameterWriter, message: Message): void;
}

/** Any message of a table that contains each message's format under its name. */
export type MessageOf<Table extends Readonly<Record<string, Pick<MessageFormat<unknown>, 'read'>>>> =
  NonNullable<ReturnType<Table[keyof Table]['read']>>;

export interface DecodeOptions {
  /** The sender's format, which tells the unit of registration lives. Default: the number itself tells. */
  readonly profile?: Profile;
}

const shared = new ParameterWriter();

/** Encodes and decodes the messages of one protocol. */
export class MessageCodec<Message extends { readonly type: string }> {
  readonly #byName: ReadonlyMap<string, MessageFormat<Message>>;
  readonly #byCode = new Map<number, [name: string, format: MessageFormat<Message>]>();

  constructor(table: {
    readonly [Name in Message['type']]: MessageFormat<Extract<Message, { type: Name }>>;
  }) {
    this.#byName = new Map(Object.entries<MessageFormat<Message>>(table));
    for (const entry of this.#byName) this.#byCode.set(entry[1].code, entry);
  }

  /** Decodes one message that fills all the bytes, with or without padding at its end. Never throws. */
  decode(data: Uint8Array, options?: DecodeOptions): DecodeResult<Message> {
    const code = data[0] ?? 0;
    const [name, format] = this.#byCode.get(code) ?? [];
    const reader = new ParameterReader(data, name);
    if (options?.profile !== undefined)
      reader.registrationLifeUnit = deviations[options.profile].registrationLifeUnit;
    let message: Message | null = null;
    if (format === undefined) {
      const isReported = (code & actionBits) === stopAndReport;
      reader.fail('type is unrecognized', CauseCode.unrecognizedMessage, isReported);
    } else if (reader.open()) {
      message = format.read(reader);
      reader.finish();
    }
    if (message === null || reader.error !== undefined) {
      return { ok: false, error: reader.error ?? reader.failure('is incomplete') };
    }
    return { ok: true, message, profile: reader.profile, report: reader.reports };
  }

  /**
   * Encodes one message with its padding.
   * @param profile the receiver's message format; undefined if it is not known yet
   * @throws WireEncodeError
   */
  encode(message: Message, profile: Profile | undefined): Uint8Array {
    const format = this.#byName.get(message.type);
    if (format === undefined) throw new TypeError(`there is no message '${message.type}'`);
    shared.start(profile);
    const start = shared.begin(0);
    format.write(shared, message);
    if (shared.profile.messageLengthCoversPadding) shared.pad();
    shared.end(start);
    shared.pad();
    shared.patchU16(start, (format.code << 8) | shared.flags);
    return shared.finishTransient();
  }
}
