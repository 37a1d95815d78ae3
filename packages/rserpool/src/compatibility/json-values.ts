// Values as 0.1 has them: JSON, or one Uint8Array.
import { isPlainJson, jsonCopy, jsonOf, losslessCodec, withinLimit } from '@rserpool/call-engine';
import type { ValueCodec } from '@rserpool/call-engine';
import { TransportError } from '@rserpool/core';

/** Writes nothing that a peer of 0.1 cannot read, so an upgrade can be rolled back. */
export const jsonCodec: ValueCodec = {
  encode: (value, name) =>
    withinLimit(value instanceof Uint8Array ? new Uint8Array(value) : jsonOf(value), name),

  fieldsOf(state, shape, before) {
    // A server without the switch has stored more than JSON, such as a Map. That state has to stay whole.
    if (!isPlainJson(before)) return losslessCodec.fieldsOf(state, shape, before);
    const fields = new Map<string, string>();
    for (const [name, value] of Object.entries(state)) {
      const json = shape.outside?.has(name) === true ? undefined : jsonOf(value);
      if (json !== undefined) fields.set(name, json);
    }
    return fields;
  },
};

/**
 * A peer without the switch sends more than JSON.
 * @throws TransportError invalid-argument for a value whose content would be lost
 */
export function receiveJson(value: unknown, name: string): unknown {
  if (value instanceof Uint8Array) return Buffer.isBuffer(value) ? new Uint8Array(value) : value;
  const refusal = (what: string): Error =>
    new TransportError(
      'invalid-argument',
      `${name} holds a ${what}, but compatibility '0.1' takes only JSON. Convert the value, or remove that setting.`,
    );
  return jsonCopy(value, refusal);
}
