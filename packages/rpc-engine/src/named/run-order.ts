// What a holder tells the servers about one run of a call.
import type { CallOrder, CallPosition, PageOrder } from '../client/call-order.ts';
import { maxRememberedKeys } from '../server/finished-keys.ts';
import type { CallKey } from './moved-keys.ts';
import type { FinishingMode } from './named-protocol.ts';

interface RunFacts extends Pick<PageOrder, 'losses' | 'itemsRead' | 'hasLeft' | 'leftAfter'> {
  readonly id: string;
  readonly key: CallKey | undefined;
  readonly endedCount: number;
  readonly position: CallPosition;
  readonly hasDeadline: boolean;
  readonly finishes: FinishingMode | undefined;
}

export function orderOfRun(
  order: CallOrder,
  { id, key, endedCount, hasDeadline, finishes, ...page }: RunFacts,
): CallOrder {
  return {
    ...order,
    isByName: true,
    // A page chooses its ids, and must not get the same idempotency key for a later call.
    key: key?.key ?? `${id}/${endedCount}`,
    // For a server of 1.0.0, which moves no keys.
    rememberedKeys: maxRememberedKeys,
    deadlineMs: hasDeadline ? (order.deadlineMs ?? Infinity) : Infinity,
    named: {
      call: id,
      isOfPage: order.page && true,
      readsAhead: page.itemsRead !== undefined || undefined,
      finishes,
      movesKeys: true,
      otherKeyEntry: key?.otherEntry,
    },
    // As for a page, each step waits for a confirmation.
    page: {
      ...page,
      routing: 'returning',
      isInterrupted: order.page?.isInterrupted,
      journal: undefined,
      ownerKey: undefined,
    },
  };
}
