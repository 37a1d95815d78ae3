import { readElementReference, writeElementReference } from '../asap/element-reference.ts';
import type { ParameterReader } from '../parameters/parameter-reader.ts';
import type { ParameterWriter } from '../parameters/parameter-writer.ts';
import type { PoolHandle } from '../parameters/pool-handle.ts';
import { writeEnrpHeader } from './enrp-header.ts';
import type { EnrpHeader } from './enrp-header.ts';

/**
 * Our own message: an operator asks any registrar to take an element out of service, or to put it back. It has no response, since the
 * handlespace shows the result. Its type makes registrars that do not know it answer with an error.
 */
export interface DrainRequest extends EnrpHeader {
  readonly type: 'drain-request';
  readonly action: 'drain' | 'resume';
  readonly poolHandle: PoolHandle;
  readonly elementId: number;
}

const resumeFlag = 0x01;

export function readDrainRequest(reader: ParameterReader): DrainRequest | null {
  const senderId = reader.u32();
  const receiverId = reader.u32();
  const reference = readElementReference(reader, false);
  if (reference === null) return null;
  const { poolHandle, elementId } = reference;
  const action = (reader.flags & resumeFlag) === 0 ? 'drain' : 'resume';
  return { type: 'drain-request', senderId, receiverId, action, poolHandle, elementId };
}

export function writeDrainRequest(writer: ParameterWriter, message: DrainRequest): void {
  if (message.action === 'resume') writer.flags = resumeFlag;
  writeEnrpHeader(writer, message);
  writeElementReference(writer, message);
}
