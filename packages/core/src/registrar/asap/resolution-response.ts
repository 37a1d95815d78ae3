import type {
  HandleResolution,
  HandleResolutionResponse,
  PoolElementParameter,
  PoolHandle,
} from '@rserpool/wire';
import { CauseCode, descriptionSizeBytes } from '@rserpool/wire';
import type { Element } from '../../handlespace/element.ts';
import { elementBytes, elementBytesPerMessage } from '../message-size.ts';
import type { RegistrarCore } from '../registrar-core.ts';

/**
 * A selection of elements, or a negative response if the pool is unknown or has no usable one. A positive response
 * always has a policy parameter, of which only the type matters; its values are those of the first element.
 * @param others elements to list as well, instead of those that the policy selects last
 */
export function resolutionResponse(
  core: RegistrarCore,
  request: HandleResolution,
  others: readonly Element[] = [],
): HandleResolutionResponse {
  const { handlespace, settings } = core;
  const elements: PoolElementParameter[] = [];
  let roomBytes = elementBytesPerMessage;
  const { poolHandle, selector, wantsLabels = false } = request;
  const items = Math.min(request.items ?? settings.defaultResolutionItems, settings.limits.resolutionItems);
  const labelled = selector && handlespace.selectLabelled(poolHandle, items, selector);
  const selected = labelled?.elements ?? handlespace.select(poolHandle, items);
  for (const element of others.length === 0 ? selected : joined(selected, others)) {
    const description = wantsLabels ? element.description : undefined;
    const view = handlespace.toUserView(element);
    const parameter = description === undefined ? view : { ...view, description };
    roomBytes -= elementBytes(parameter) + descriptionSizeBytes(description);
    if (roomBytes < 0) break;
    elements.push(parameter);
  }
  const policy = elements[0]?.policy;
  if (policy === undefined)
    return {
      ...negativeResponse(poolHandle, CauseCode.unknownPoolHandle),
      ...(labelled && { preferredCount: 0 }),
    };
  const type = 'handle-resolution-response';
  const preferredCount = labelled?.preferredCount;
  return preferredCount === undefined
    ? { type, subscribed: false, poolHandle, policy, elements, causes: [] }
    : { type, subscribed: false, poolHandle, policy, elements, causes: [], preferredCount };
}

/** The selection with the others in it, without making it longer. */
function joined(selected: readonly Element[], others: readonly Element[]): readonly Element[] {
  const first = selected.slice(0, selected.length - others.length);
  return [...new Set([...first, ...others, ...selected])].slice(0, selected.length);
}

export function negativeResponse(poolHandle: PoolHandle, causeCode: number): HandleResolutionResponse {
  const causes = [{ code: causeCode, data: new Uint8Array() }];
  return { type: 'handle-resolution-response', subscribed: false, poolHandle, elements: [], causes };
}
