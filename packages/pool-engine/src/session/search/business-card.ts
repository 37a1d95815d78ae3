import type { BusinessCard, PoolElementParameter, PoolHandle } from '@rserpool/wire';
import { elementWithoutLoopback, isFromThisMachine } from '../../access/loopback.ts';
import type { Association } from '../../port/association.ts';

/** The card with those elements that the user can reach. Undefined if there are none, because an empty card is malformed. */
export function businessCardFor(
  user: Association,
  poolHandle: PoolHandle,
  recommended: readonly PoolElementParameter[],
): BusinessCard | undefined {
  const elements = isFromThisMachine(user)
    ? recommended
    : recommended.flatMap((element) => elementWithoutLoopback(element) ?? []);
  return elements.length === 0 ? undefined : { type: 'business-card', poolHandle, elements };
}
