import { notData } from '../call-failures.ts';
import type { CallFailure } from '../call-failures.ts';
import type { AnswerDetails } from '../call-messages.ts';
import { versionWith } from '../call-versions.ts';
import { losslessCodec } from '../value-codec.ts';
import type { EncodedValue } from '../values.ts';
import type { ClientLink } from './client-link.ts';

/** Encodes a value in the form that this client understands. @param name names the value in errors */
function encodeReply(link: ClientLink, value: unknown, name: string): EncodedValue {
  const { codec = losslessCodec } = link.options.service;
  return link.dialect.adapt(codec.encode(value, name));
}

/** Marks a result that does not travel as JSON. */
export type ResultForm = Pick<AnswerDetails, 'isText' | 'isPacked'>;

/** Encodes a result in the fastest form that this client understands. */
export function encodeResult(
  link: ClientLink,
  method: string,
  result: unknown,
): { readonly value: EncodedValue; readonly form: ResultForm | undefined } {
  const { dialect, options } = link;
  if (typeof result === 'string' && dialect.takesAsText(result))
    return { value: result, form: { isText: true } };
  const packed =
    dialect.version >= versionWith.packing ? options.service.packer?.pack(method, result) : undefined;
  if (packed !== undefined) return { value: packed, form: { isPacked: true } };
  return { value: encodeReply(link, result, 'result'), form: undefined };
}

/** Encodes an item of a stream, which must be sent at most once, and must not be kept: its memory may be used again. */
export function encodeItem(link: ClientLink, value: unknown): EncodedValue {
  return link.dialect.itemBuffers?.copyOf(value) ?? encodeReply(link, value, 'item');
}

/** Never throws. If the failure's data cannot be encoded, it is omitted, and the message says why. */
export function encodeFailure(link: ClientLink, failure: CallFailure): EncodedValue {
  const { code, message, data, done, chosen } = failure;
  try {
    return encodeReply(link, { code, message, data, done, ...(chosen && { chosen }) }, 'error');
  } catch (thrown) {
    const text = `${message.slice(0, 1_000)} (${notData(thrown).message})`;
    return JSON.stringify({ code, message: text, done });
  }
}
