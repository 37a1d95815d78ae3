// Our own parameter Session Count (docs/reference/formats/extensions.md): how many sessions of the message API a pool element holds.
import type { ParameterReader } from './parameter-reader.ts';
import { ParameterType } from './parameter-type.ts';
import type { ParameterWriter } from './parameter-writer.ts';

export function readSessionCount(reader: ParameterReader): number {
  return reader.u32();
}

/** Writes nothing for undefined. */
export function writeSessionCount(writer: ParameterWriter, count: number | undefined): void {
  if (count === undefined) return;
  const start = writer.begin(ParameterType.sessionCount);
  writer.u32(count);
  writer.end(start);
}
