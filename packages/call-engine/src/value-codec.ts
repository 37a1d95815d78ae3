import type { PackOptions } from './packed/pack.ts';
import { fieldsOf } from './state-fields.ts';
import type { Fields, StateShape } from './state-fields.ts';
import { encodeValue } from './values.ts';
import type { EncodedValue } from './values.ts';

/** Writes values and states. What it writes describes itself, so readers need no codec. Its functions throw a TransportError. */
export interface ValueCodec {
  /** @param name of the value, for errors */
  readonly encode: (value: unknown, name: string) => EncodedValue;
  /** @param before the fields that the state was read from */
  readonly fieldsOf: (state: object, shape: StateShape, before: Fields) => Fields;
  /** What `encode` does with a property that was added to an array. Only the results of a codec that says so are packed. */
  readonly arrayProperties?: PackOptions['arrayProperties'];
  /** Large fields of a state are decoded only when a handler uses them. */
  readonly isLazy?: boolean;
}

/** Keeps a value whole, or refuses it. */
export const losslessCodec: ValueCodec = {
  encode: encodeValue,
  arrayProperties: 'ignore',
  fieldsOf: (state, shape) => fieldsOf(state, shape),
};

/** Writes the same, but also refuses what would arrive without its class, or as the result of its `toJSON`. */
export const plainCodec: ValueCodec = {
  encode: (value, name) => encodeValue(value, name, 'reject'),
  arrayProperties: 'reject',
  fieldsOf: (state, shape) => fieldsOf(state, shape, 'reject'),
};
