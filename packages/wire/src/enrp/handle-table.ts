import type { ParameterReader } from '../parameters/parameter-reader.ts';
import { ParameterType } from '../parameters/parameter-type.ts';
import type { ParameterWriter } from '../parameters/parameter-writer.ts';
import { readPoolElement, writePoolElement } from '../parameters/pool-element.ts';
import type { PoolElementParameter } from '../parameters/pool-element.ts';
import { readPoolHandle, writePoolHandle } from '../parameters/pool-handle.ts';
import type { PoolHandle } from '../parameters/pool-handle.ts';
import { writeEnrpHeader } from './enrp-header.ts';
import type { EnrpHeader } from './enrp-header.ts';

/*
 *    0                   1                   2                   3
 *    0 1 2 3 4 5 6 7 8 9 0 1 2 3 4 5 6 7 8 9 0 1 2 3 4 5 6 7 8 9 0 1
 *   +---------------+---------------+-------------------------------+
 *   |  Type = 0x02  |U|S|0|0|0|0|0|W|        Message Length         |
 *   +---------------+---------------+-------------------------------+
 *   |                      Sending Server's ID                      |
 *   +---------------------------------------------------------------+
 *   |                     Receiving Server's ID                     |
 *   +---------------------------------------------------------------+
 */

/** ENRP_HANDLE_TABLE_REQUEST (RFC 5353 section 2.2). */
export interface HandleTableRequest extends EnrpHeader {
  readonly type: 'handle-table-request';
  /** W flag: only the elements that the receiver owns. */
  readonly ownChildrenOnly: boolean;
  /** U flag, an extension: also the unfit elements. Registrars that do not set it would select them. */
  readonly wantsUnfit?: boolean;
  /** S flag, an extension for operators: the descriptions of the receiver's own elements get `messageSessions`. */
  readonly wantsSessions?: boolean;
}

const ownChildrenOnlyFlag = 0x01;
const unfitFlag = 0x80;
const sessionsFlag = 0x40;

export function readHandleTableRequest(reader: ParameterReader): HandleTableRequest {
  const senderId = reader.u32();
  const receiverId = reader.u32();
  reader.rest();
  const ownChildrenOnly = (reader.flags & ownChildrenOnlyFlag) !== 0;
  return {
    type: 'handle-table-request',
    senderId,
    receiverId,
    ownChildrenOnly,
    ...((reader.flags & unfitFlag) !== 0 && { wantsUnfit: true }),
    ...((reader.flags & sessionsFlag) !== 0 && { wantsSessions: true }),
  };
}

export function writeHandleTableRequest(writer: ParameterWriter, message: HandleTableRequest): void {
  if (message.ownChildrenOnly) writer.flags = ownChildrenOnlyFlag;
  if (message.wantsUnfit === true) writer.flags |= unfitFlag;
  if (message.wantsSessions === true) writer.flags |= sessionsFlag;
  writeEnrpHeader(writer, message);
}

/*
 *    0                   1                   2                   3
 *    0 1 2 3 4 5 6 7 8 9 0 1 2 3 4 5 6 7 8 9 0 1 2 3 4 5 6 7 8 9 0 1
 *   +---------------+---------------+-------------------------------+
 *   |  Type = 0x03  |0|0|0|0|0|0|M|R|        Message Length         |
 *   +---------------+---------------+-------------------------------+
 *   |                      Sending Server's ID                      |
 *   +---------------------------------------------------------------+
 *   |                     Receiving Server's ID                     |
 *   +---------------------------------------------------------------+
 *   :                    Pool Entry #1 (optional)                   :
 *   +---------------------------------------------------------------+
 *   :                              ...                              :
 *   +---------------------------------------------------------------+
 *   :                    Pool Entry #n (optional)                   :
 *   +---------------------------------------------------------------+
 *
 * A pool entry is a Pool Handle parameter followed by one or more Pool Element parameters (here: any number). A rejection that
 * has entries all the same is a rejection.
 */

/** A pool handle with elements of its pool. The same handle may occur several times in a table. */
export interface PoolEntry {
  readonly poolHandle: PoolHandle;
  readonly elements: readonly PoolElementParameter[];
}

/** ENRP_HANDLE_TABLE_RESPONSE (RFC 5353 section 2.3). */
export interface HandleTableResponse extends EnrpHeader {
  readonly type: 'handle-table-response';
  readonly rejected: boolean;
  /** M flag: there is another page to ask for. */
  readonly more: boolean;
  readonly pools: readonly PoolEntry[];
}

const rejectFlag = 0x01;
const moreFlag = 0x02;

export function readHandleTableResponse(reader: ParameterReader): HandleTableResponse {
  const senderId = reader.u32();
  const receiverId = reader.u32();
  const pools: PoolEntry[] = [];
  let elements: PoolElementParameter[] | null = null;
  while (reader.enter()) {
    if (reader.type === ParameterType.poolHandle) {
      elements = [];
      pools.push({ poolHandle: readPoolHandle(reader), elements });
    } else if (reader.type !== ParameterType.poolElement) reader.unexpected();
    else if (elements === null) reader.fail('expected a Pool Handle before it');
    else {
      const element = readPoolElement(reader);
      if (element !== null) elements.push(element);
    }
    reader.leave();
  }
  const rejected = (reader.flags & rejectFlag) !== 0;
  const more = (reader.flags & moreFlag) !== 0;
  return { type: 'handle-table-response', senderId, receiverId, rejected, more, pools };
}

export function writeHandleTableResponse(writer: ParameterWriter, message: HandleTableResponse): void {
  writer.flags = (message.rejected ? rejectFlag : 0) | (message.more ? moreFlag : 0);
  writeEnrpHeader(writer, message);
  for (const pool of message.pools) {
    writePoolHandle(writer, pool.poolHandle);
    for (const element of pool.elements) writePoolElement(writer, element);
  }
}
