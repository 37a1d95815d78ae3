import { selectorParameter } from '../parameters/labels.ts';
import type { LabelSelector } from '../parameters/labels.ts';
import { readOperationError, writeOperationError } from '../parameters/operation-error.ts';
import type { ErrorCause } from '../parameters/operation-error.ts';
import type { ParameterReader } from '../parameters/parameter-reader.ts';
import { ParameterType } from '../parameters/parameter-type.ts';
import type { ParameterWriter } from '../parameters/parameter-writer.ts';
import { readPolicy, writePolicy } from '../parameters/policy.ts';
import type { Policy } from '../parameters/policy-table.ts';
import { readPoolElement, writeElementValue, writePoolElement } from '../parameters/pool-element.ts';
import type { PoolElementParameter } from '../parameters/pool-element.ts';
import { readPoolHandle, writePoolHandle } from '../parameters/pool-handle.ts';
import type { PoolHandle } from '../parameters/pool-handle.ts';
import { readOutOfService, writeOutOfService } from '../parameters/server-state.ts';
import type { OutOfService } from '../parameters/server-state.ts';
import { scopeParameter } from '../parameters/text-parameter.ts';
import { registrarsFlag } from './server-announce.ts';

/*
 *    0                   1                   2                   3
 *    0 1 2 3 4 5 6 7 8 9 0 1 2 3 4 5 6 7 8 9 0 1 2 3 4 5 6 7 8 9 0 1
 *   +---------------+---------------+-------------------------------+
 *   |  Type = 0x05  |N|L|W|P|0|0|0|S|        Message Length         |
 *   +---------------+---------------+-------------------------------+
 *   :                     Pool Handle parameter                     :
 *   +---------------------------------------------------------------+
 *   :          Handle Resolution Option (RSPLIB, optional)          :
 *   +---------------------------------------------------------------+
 */

/** ASAP_HANDLE_RESOLUTION (RFC 5352 section 2.2.5), pool user or pool element to registrar. */
export interface HandleResolution {
  readonly type: 'handle-resolution';
  /** S bit: send further responses whenever the pool changes. */
  readonly subscribe: boolean;
  readonly poolHandle: PoolHandle;
  /** N bit: see {@link registrarsFlag}. */
  readonly wantsRegistrars?: boolean;
  /**
   * Handle resolution option 0x803f (draft-dreibholz-rserpool-asap-hropt): the number of elements wanted. Infinity
   * (0xffffffff on the wire) asks for as many as possible. Default: the registrar decides.
   */
  readonly items?: number;
  /** Extension: the name of the sender's operation scope. */
  readonly scope?: string;
  /** Extension: the labels that elements must or should have. */
  readonly selector?: LabelSelector;
  /** L bit, an extension: list elements with their descriptions. */
  readonly wantsLabels?: boolean;
  /** W bit, an extension: asks for {@link HandleResolutionResponse.withdrawn} and {@link HandleResolutionResponse.slow}. */
  readonly wantsWithdrawn?: boolean;
  /** P bit, an extension: the sender follows the whole pool, and understands {@link HandleResolutionResponse.extent}. */
  readonly wantsWholePool?: boolean;
}

const subscribeFlag = 0x01;
const labelsFlag = 0x40;
const withdrawnFlag = 0x20;
const wholePoolFlag = 0x10;

type Writable<T> = { -readonly [Name in keyof T]: T[Name] };

export function readHandleResolution(reader: ParameterReader): HandleResolution | null {
  let poolHandle: PoolHandle | null = null;
  let items: number | null = null;
  let scope: string | null = null;
  let selector: LabelSelector | null = null;
  while (reader.enter()) {
    if (reader.type === ParameterType.poolHandle) poolHandle = reader.once(poolHandle, readPoolHandle);
    else if (reader.type === ParameterType.handleResolutionOption) items = reader.once(items, readItems);
    else if (reader.type === ParameterType.scope) scope = reader.once(scope, scopeParameter.read);
    else if (reader.type === ParameterType.selector) selector = reader.once(selector, selectorParameter.read);
    else reader.unexpected();
    reader.leave();
  }
  if (poolHandle === null) return reader.missing('a Pool Handle');
  const subscribe = (reader.flags & subscribeFlag) !== 0;
  // Registrars read this message most often, and a spread costs as much as everything else here.
  const resolution: Writable<HandleResolution> = { type: 'handle-resolution', subscribe, poolHandle };
  if (items !== null) resolution.items = items;
  if ((reader.flags & registrarsFlag) !== 0) resolution.wantsRegistrars = true;
  if ((reader.flags & labelsFlag) !== 0) resolution.wantsLabels = true;
  if ((reader.flags & withdrawnFlag) !== 0) resolution.wantsWithdrawn = true;
  if ((reader.flags & wholePoolFlag) !== 0) resolution.wantsWholePool = true;
  if (scope !== null) resolution.scope = scope;
  if (selector !== null) resolution.selector = selector;
  return resolution;
}

export function writeHandleResolution(writer: ParameterWriter, message: HandleResolution): void {
  writer.flags =
    (message.subscribe ? subscribeFlag : 0) | (message.wantsRegistrars === true ? registrarsFlag : 0);
  if (message.wantsLabels === true) writer.flags |= labelsFlag;
  if (message.wantsWithdrawn === true) writer.flags |= withdrawnFlag;
  if (message.wantsWholePool === true) writer.flags |= wholePoolFlag;
  // RSPLIB skips unknown parameters only in front of one that it expects.
  scopeParameter.write(writer, message.scope);
  selectorParameter.write(writer, message.selector);
  writePoolHandle(writer, message.poolHandle);
  if (message.items !== undefined) writeItems(writer, ParameterType.handleResolutionOption, message.items);
}

/*
 *    0                   1                   2                   3
 *    0 1 2 3 4 5 6 7 8 9 0 1 2 3 4 5 6 7 8 9 0 1 2 3 4 5 6 7 8 9 0 1
 *   +---------------+---------------+-------------------------------+
 *   |  Type = 0x06  | E |0|0|0|0|0|A|        Message Length         |
 *   +---------------+---------------+-------------------------------+
 *   :                     Pool Handle parameter                     :
 *   +---------------------------------------------------------------+
 *   :             Overall PE Selection Policy (optional)            :
 *   +---------------------------------------------------------------+
 *   :              Pool Element parameter 1 (optional)              :
 *   +---------------------------------------------------------------+
 *   :                              ...                              :
 *   +---------------------------------------------------------------+
 *   :              Pool Element parameter N (optional)              :
 *   +---------------------------------------------------------------+
 *   :             Operational Error parameter (optional)            :
 *   +---------------------------------------------------------------+
 *
 * A response without an error must have an element.
 */

/** ASAP_HANDLE_RESOLUTION_RESPONSE (RFC 5352 section 2.2.6), registrar to pool user or pool element. */
export interface HandleResolutionResponse {
  readonly type: 'handle-resolution-response';
  /** A bit: the registrar accepted the request for further responses on change. */
  readonly subscribed: boolean;
  readonly poolHandle: PoolHandle;
  /** The pool's policy. Absent means Round Robin, or a negative response. */
  readonly policy?: Policy;
  /** In the order of selection. */
  readonly elements: readonly PoolElementParameter[];
  /** Extension: the registrar has applied the request's selector, and this many of the first elements have the preferred labels. */
  readonly preferredCount?: number;
  /** Extension, for those who subscribe: the pool's servers that are not serving. */
  readonly outOfService?: readonly OutOfService[];
  /**
   * Extension: identifiers of the elements that are out of service or have deregistered lately, as opposed to those that the registrars
   * have only lost contact with. It comes with negative responses, and with those to a request for all elements.
   */
  readonly withdrawn?: readonly number[];
  /** Extension, in the same responses: elements that are not listed because they are slow. They are last resorts. */
  readonly slow?: readonly PoolElementParameter[];
  /**
   * E bits, an extension, in positive responses to the P bit. 'continued': the next message has more elements of this answer. The last
   * message has the answer's other parameters, and says whether the list is 'whole', or a limit has 'truncated' it.
   */
  readonly extent?: 'continued' | 'whole' | 'truncated';
  /** Not empty in a negative response. */
  readonly causes: readonly ErrorCause[];
}

const acceptFlag = 0x01;
/** By the value of the E bits. */
const extents = [undefined, 'continued', 'whole', 'truncated'] as const;
const extentShift = 6;

export function readHandleResolutionResponse(reader: ParameterReader): HandleResolutionResponse | null {
  let poolHandle: PoolHandle | null = null;
  let policy: Policy | null = null;
  let causes: readonly ErrorCause[] | null = null;
  let preferredCount: number | null = null;
  let outOfService: readonly OutOfService[] | null = null;
  let withdrawn: readonly number[] | null = null;
  let slow: PoolElementParameter[] | undefined;
  const elements: PoolElementParameter[] = [];
  while (reader.enter()) {
    if (reader.type === ParameterType.poolElement) {
      const element = readPoolElement(reader);
      if (element !== null) elements.push(element);
    } else if (reader.type === ParameterType.slowElement) {
      const element = readPoolElement(reader);
      if (element !== null) (slow ??= []).push(element);
    } else if (reader.type === ParameterType.poolHandle) poolHandle = reader.once(poolHandle, readPoolHandle);
    else if (reader.type === ParameterType.policy) policy = reader.once(policy, readPolicy);
    else if (reader.type === ParameterType.operationError) causes = reader.once(causes, readOperationError);
    else if (reader.type === ParameterType.preferredCount)
      preferredCount = reader.once(preferredCount, readItems);
    else if (reader.type === ParameterType.outOfService)
      outOfService = reader.once(outOfService, readOutOfService);
    else if (reader.type === ParameterType.withdrawn) withdrawn = reader.once(withdrawn, readWithdrawn);
    else reader.unexpected();
    reader.leave();
  }
  if (poolHandle === null) return reader.missing('a Pool Handle');
  if (elements.length === 0 && causes === null) return reader.missing('a Pool Element or an Operation Error');
  const subscribed = (reader.flags & acceptFlag) !== 0;
  const type = 'handle-resolution-response';
  const response: Writable<HandleResolutionResponse> =
    policy === null
      ? { type, subscribed, poolHandle, elements, causes: causes ?? [] }
      : { type, subscribed, poolHandle, policy, elements, causes: causes ?? [] };
  if (preferredCount !== null) response.preferredCount = preferredCount;
  if (outOfService !== null) response.outOfService = outOfService;
  if (withdrawn !== null) response.withdrawn = withdrawn;
  if (slow !== undefined) response.slow = slow;
  const extent = extents[reader.flags >> extentShift];
  if (extent !== undefined) response.extent = extent;
  return response;
}

export function writeHandleResolutionResponse(
  writer: ParameterWriter,
  message: HandleResolutionResponse,
): void {
  if (message.subscribed) writer.flags = acceptFlag;
  if (message.extent !== undefined) writer.flags |= extents.indexOf(message.extent) << extentShift;
  if (message.preferredCount !== undefined)
    writeItems(writer, ParameterType.preferredCount, message.preferredCount);
  if (message.outOfService !== undefined) writeOutOfService(writer, message.outOfService);
  if (message.withdrawn !== undefined) writeWithdrawn(writer, message.withdrawn);
  if (message.slow !== undefined) for (const element of message.slow) writeSlowElement(writer, element);
  writePoolHandle(writer, message.poolHandle);
  if (message.policy !== undefined) writePolicy(writer, message.policy);
  for (const element of message.elements) writePoolElement(writer, element);
  if (message.causes.length > 0) writeOperationError(writer, message.causes);
}

function writeSlowElement(writer: ParameterWriter, element: PoolElementParameter): void {
  const start = writer.begin(ParameterType.slowElement);
  writeElementValue(writer, element);
  writer.pad();
  writer.end(start);
}

function readWithdrawn(reader: ParameterReader): readonly number[] {
  const elementIds: number[] = [];
  while (reader.remaining >= 4) elementIds.push(reader.u32());
  return elementIds;
}

function writeWithdrawn(writer: ParameterWriter, elementIds: readonly number[]): void {
  const start = writer.begin(ParameterType.withdrawn);
  for (const elementId of elementIds) writer.u32(elementId);
  writer.end(start);
}

/*
 * Handle Resolution Option (draft-dreibholz-rserpool-asap-hropt):
 *
 *    0                   1                   2                   3
 *    0 1 2 3 4 5 6 7 8 9 0 1 2 3 4 5 6 7 8 9 0 1 2 3 4 5 6 7 8 9 0 1
 *   +-------------------------------+-------------------------------+
 *   |         Type = 0x803f         |         Length = 0x8          |
 *   +-------------------------------+-------------------------------+
 *   |                             Items                             |
 *   +---------------------------------------------------------------+
 */

const asManyAsPossible = 0xffff_ffff;

function readItems(reader: ParameterReader): number {
  const items = reader.u32();
  return items === asManyAsPossible ? Infinity : items;
}

function writeItems(writer: ParameterWriter, type: number, items: number): void {
  const start = writer.begin(type);
  writer.u32(items === Infinity ? asManyAsPossible : items);
  writer.end(start);
}
