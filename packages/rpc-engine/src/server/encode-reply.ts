import { notData } from '../call-failures.ts';
import type { CallFailure } from '../call-failures.ts';
import type { AnswerDetails } from '../call-messages.ts';
import { travelsAsText } from '../text-results.ts';
import { encodeValue } from '../values.ts';
import type { EncodedValue } from '../values.ts';
import type { ResultPacker } from './result-packer.ts';

/** Marks a result that does not travel as JSON. */
export type ResultForm = Pick<AnswerDetails, 'isText' | 'isPacked'>;

/** Encodes a result in its fastest form. */
export function encodeResult(
  packer: ResultPacker | undefined,
  method: string,
  result: unknown,
): { readonly value: EncodedValue; readonly form: ResultForm | undefined } {
  if (travelsAsText(result)) return { value: result, form: { isText: true } };
  const packed = packer?.pack(method, result);
  if (packed !== undefined) return { value: packed, form: { isPacked: true } };
  return { value: encodeValue(result, 'result'), form: undefined };
}

/** Never throws. If the failure's data cannot be encoded, it is omitted, and the message says why. */
export function encodeFailure(failure: CallFailure): EncodedValue {
  const { code, message, data, done, chosen } = failure;
  try {
    return encodeValue({ code, message, data, done, ...(chosen && { chosen }) }, 'error');
  } catch (thrown) {
    const text = `${message.slice(0, 1_000)} (${notData(thrown).message})`;
    return JSON.stringify({ code, message: text, done });
  }
}
