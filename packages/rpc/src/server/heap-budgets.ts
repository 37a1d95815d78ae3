import { getHeapSpaceStatistics, getHeapStatistics } from 'node:v8';
import { HeldBudget, MemoryBudget } from '@rserpool/rpc-engine';
import type { InputBudgets, MeasuredMemory } from '@rserpool/rpc-engine';
import { heapSize, maxYoungGenerationBytes, mebibyte } from './heap-size.ts';
import type { HeapSize } from './heap-size.ts';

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
/** Shares of the old generation. V8 collects it at the latest halfway between its live objects and its limit, so `tight` is not only garbage. */
const heapShares = { held: 1 / 2, tight: 3 / 4, critical: 7 / 8 };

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
    held: new HeldBudget(heapShares.held * heap.oldGenerationBytes, () => measureMemory(heap)),
    bodies,
    maxRequestBytes: heap.oldGenerationBytes - idleHeapBytes,
  };
}

function measureMemory({ oldGenerationBytes }: HeapSize): MeasuredMemory {
  const { used_heap_size: heapBytes, external_memory: bufferBytes } = getHeapStatistics();
  const tightBytes = heapShares.tight * oldGenerationBytes;
  const oldBytes = heapBytes < tightBytes ? heapBytes : heapBytes - youngBytes();
  if (oldBytes < tightBytes) return { level: 'roomy', bufferBytes };
  return { level: oldBytes < heapShares.critical * oldGenerationBytes ? 'tight' : 'critical', bufferBytes };
}

/** Mostly garbage, and from Node 24 on up to 64 MiB. Bun and older releases of Deno do not report spaces. */
function youngBytes(): number {
  if ((process.versions['bun'] ?? process.versions['deno']) !== undefined) return 0;
  return getHeapSpaceStatistics().find((space) => space.space_name === 'new_space')?.space_used_size ?? 0;
}
