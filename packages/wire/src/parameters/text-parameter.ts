import { ByteReader } from '../bytes/byte-reader.ts';
import { textBytes, textFromBytes } from '../text.ts';
import type { ParameterReader } from './parameter-reader.ts';
import { ParameterType } from './parameter-type.ts';
import type { ParameterWriter } from './parameter-writer.ts';

/** Size of the text in one of our own parameters; a longer one is an invalid value. */
const maxParameterTextBytes = 1_280;

const rememberedTexts = 4_096;

/**
 * One of our own parameters whose value is UTF-8 (docs/reference/formats/extensions.md). Peers repeat the same few texts in every request, so
 * each is converted once, and equal texts give the same object.
 */
export class TextParameter<Value> {
  readonly #type: number;
  readonly #parse: (text: string) => Value | undefined;
  readonly #format: (value: Value) => string;
  /** Bytes are kept as strings with one character for each. */

  readonly #bytes = new Map<Value, string>();
  /** By a hash of the bytes, which costs less than making a string of them. */
  readonly #values = new Map<number, { readonly bytes: Uint8Array; readonly value: Value }>();

  /** @param parse returns undefined for a malformed text */
  constructor(type: number, parse: (text: string) => Value | undefined, format: (value: Value) => string) {
    this.#type = type;
    this.#parse = parse;
    this.#format = format;
  }

  readonly read = (reader: ParameterReader): Value | null => {
    const { data, offset, remaining } = reader;
    if (remaining > maxParameterTextBytes)
      return reader.fail(`expected at most ${maxParameterTextBytes} bytes, got ${remaining}`);
    reader.skip(remaining);
    let hash = 0;
    for (let at = offset; at < offset + remaining; at++)
      hash = (Math.imul(hash, 31) + (data[at] ?? 0)) & 0x3fff_ffff;
    const known = this.#values.get(hash);
    if (known?.bytes.length === remaining && standsAt(known.bytes, data, offset)) return known.value;
    const bytes = new Uint8Array(data.subarray(offset, offset + remaining));
    const text = textFromBytes(bytes)?.replace(/\0{1,3}$/, '');
    const value = text === undefined || /[^\P{Cc}\n]/u.test(text) ? undefined : this.#parse(text);
    return value === undefined
      ? reader.fail('is malformed')
      : remember(this.#values, hash, { bytes, value }).value;
  };

  /** Writes nothing for undefined. */
  write(writer: ParameterWriter, value: Value | undefined): void {
    if (value === undefined) return;
    const start = writer.begin(this.#type);
    writer.characters(this.#encoded(value));
    writer.pad(); // inside the length: RSPLIB does not skip the padding of a parameter that it skips
    writer.end(start);
  }

  textSizeBytes(value: Value): number {
    return this.#encoded(value).length;
  }

  #encoded(value: Value): string {
    const known = this.#bytes.get(value);
    if (known !== undefined) return known;
    const bytes = textBytes(this.#format(value));
    return remember(this.#bytes, value, new ByteReader(bytes).characters(bytes.length));
  }
}

function standsAt(bytes: Uint8Array, data: Uint8Array, offset: number): boolean {
  for (let index = 0; index < bytes.length; index++) if (bytes[index] !== data[offset + index]) return false;
  return true;
}

function remember<Key, Value>(known: Map<Key, Value>, key: Key, value: Value): Value {
  if (known.size >= rememberedTexts) known.clear();
  known.set(key, value);
  return value;
}

/** Whether a text can name an operation scope or a label. */
export function isPlainName(text: string): boolean {
  return /^[a-z\d][\w./-]{0,62}$/i.test(text);
}

/** The name of the sender's operation scope (RFC 5351 section 1). */
export const scopeParameter = new TextParameter<string>(
  ParameterType.scope,
  (text) => (isPlainName(text) ? text : undefined),
  (name) => name,
);
