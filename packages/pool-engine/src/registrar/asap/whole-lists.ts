import { descriptionSizeBytes, maxMessageBytes, poolHandleText } from '@rserpool/wire';
import type { HandleResolution, HandleResolutionResponse, PoolElementParameter } from '@rserpool/wire';
import type { Pool } from '../../handlespace/pool.ts';
import { elementBytes, elementBytesPerMessage } from '../message-size.ts';
import type { RegistrarCore } from '../registrar-core.ts';
import type { RegistrarSettings } from '../registrar-options.ts';
import type { AsapLink } from './asap-link.ts';

const elementIdBytes = 4;

/** Pools whose truncated list the log has named. */
const reportedPools = new WeakSet<Pool>();

/** The most elements in the answer to this request. */
export function itemLimit(settings: RegistrarSettings, { wantsWholePool }: HandleResolution): number {
  return wantsWholePool === true ? settings.wholePoolItems : settings.limits.resolutionItems;
}

/** The room for elements in the answer to this request. One answer must not make its client look like one that does not read. */
export function answerRoomBytes({ limits }: RegistrarSettings, { wantsWholePool }: HandleResolution): number {
  if (wantsWholePool !== true) return elementBytesPerMessage;
  const allowedBytes = Math.min(limits.unreadBytesToAnswer, limits.maxBufferedBytes / 2);
  return elementBytesPerMessage * Math.max(1, Math.floor(allowedBytes / maxMessageBytes));
}

/** The most room that an element takes in an answer. */
export function listedBytes(element: PoolElementParameter): number {
  return elementBytes(element) + descriptionSizeBytes(element.description);
}

/** The room that the last message of an answer needs beside its list. */
export function lastPartBytes(
  withdrawn: readonly number[] | undefined,
  slow: readonly PoolElementParameter[] | undefined,
): number {
  const slowBytes = slow?.reduce((sum, element) => sum + listedBytes(element), 0) ?? 0;
  return (withdrawn?.length ?? 0) * elementIdBytes + slowBytes;
}

/**
 * Sends an answer, in several messages if it is too large for one. The parts follow each other directly, so they show the pool at one
 * moment, and the registrar keeps no state for them.
 */
export function sendAnswer(link: AsapLink, response: HandleResolutionResponse): void {
  if (response.extent === undefined) return link.send(response);
  const { type, subscribed, poolHandle, causes, withdrawn, slow } = response;
  const roomBytes = elementBytesPerMessage - lastPartBytes(withdrawn, slow);
  let elements: PoolElementParameter[] = [];
  let usedBytes = 0;
  for (const element of response.elements) {
    const sizeBytes = listedBytes(element);
    if (usedBytes + sizeBytes > roomBytes && elements.length > 0) {
      link.send({ type, subscribed, poolHandle, elements, causes, extent: 'continued' });
      elements = [];
      usedBytes = 0;
    }
    elements.push(element);
    usedBytes += sizeBytes;
  }
  link.send({ ...response, elements });
}

/** Warns once for each pool that a client that follows it has got only a part of it. */
export function reportTruncation(
  { host }: RegistrarCore,
  link: AsapLink,
  pool: Pool,
  listedCount: number,
): void {
  if (reportedPools.has(pool)) return;
  reportedPools.add(pool);
  const remedy = 'Remove the limit resolutionItems if you have set it, or split the pool.';
  host.log('warn', 'server list truncated', {
    text: `A client has asked for all servers of the pool, and gets only ${listedCount}. ${remedy}`,
    pool: poolHandleText(pool.handle),
    client: link.channel.remote,
  });
}
