import { getHeapStatistics } from 'node:v8';
import { heapSize, maxYoungGenerationBytes, measureMemory, mebibyte } from '@rserpool/pool/internal';
import type { HeapSize } from '@rserpool/pool/internal';
import { HeldBudget, MemoryBudget } from '@rserpool/rpc-engine';
import type { InputBudgets } from '@rserpool/rpc-engine';

export interface HeapBudgets extends InputBudgets {
  /** For the HTTP requests of gateways and handlers. */
  readonly requests: MemoryBudget;
  /** For states, journals and the queues of slow subscribers. */
  readonly held: HeldBudget;
  /** The bodies of the HTTP requests that are open. They arrive in buffers, which the heap's size does not show. */
  readonly bodies: { sizeBytes: number };
  /** A request that needs more than this would crash even an idle process. */
  readonly maxRequestBytes: number;
}

const minBudgetBytes = 16 * mebibyte;
/** A body is buffered as it arrives, as a whole, and as the message of its call. */
const buffersPerBody = 3;
/** What Node and the library take before the first request. */
const idleHeapBytes = 8 * mebibyte;
/** Of the old generation. */
const heldShare = 1 / 2;

/** Bundlers can give each route its own copy of this module, but all copies share one heap. */
const shared = Symbol.for('rserpool.heap-budgets.v3');

/** The budgets that all servers, handlers and gateways on this heap share. */
export function heapBudgets(): HeapBudgets {
  return ((globalThis as { [shared]?: HeapBudgets })[shared] ??= newBudgets(heapSize()));
}

/**
 * The size of each budget, and the heap usage from which the budgets apply. Neither may shrink from one release to the next, or calls
 * that were served would be rejected.
 */
export function budgetSizes({ limitBytes, oldGenerationBytes }: HeapSize): {
  budgetBytes: number;
  spareBelowBytes: number;
} {
  const usableBytes = limitBytes - maxYoungGenerationBytes;
  return {
    budgetBytes: Math.max(minBudgetBytes, Math.min(limitBytes / 3, usableBytes / 2)),
    spareBelowBytes: Math.max(oldGenerationBytes / 2, Math.min(limitBytes / 2, usableBytes)),
  };
}

function newBudgets(heap: HeapSize): HeapBudgets {
  const { budgetBytes, spareBelowBytes } = budgetSizes(heap);
  const bodies = { sizeBytes: 0 };
  const hasSpareHeap = (moreBytes: number): boolean => {
    const { used_heap_size: heapBytes, external_memory: externalBytes } = getHeapStatistics();
    // The application's own buffers do not count, since they cannot exhaust the heap.
    const bufferedBytes = (copies: number): number => Math.min(copies * bodies.sizeBytes, externalBytes);
    if (Math.max(heapBytes, bufferedBytes(1)) + moreBytes < heap.oldGenerationBytes / 2) return true;
    // What is buffered is still to be copied into the heap.
    return heapBytes + bufferedBytes(buffersPerBody) + moreBytes < spareBelowBytes;
  };
  return {
    requests: new MemoryBudget(budgetBytes, hasSpareHeap),
    waiting: new MemoryBudget(budgetBytes, hasSpareHeap),
    running: new MemoryBudget(budgetBytes, hasSpareHeap),
    held: new HeldBudget(heldShare * heap.oldGenerationBytes, () => measureMemory(heap)),
    bodies,
    maxRequestBytes: heap.oldGenerationBytes - idleHeapBytes,
  };
}
