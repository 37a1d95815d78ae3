import { totalmem } from 'node:os';
import { getHeapStatistics } from 'node:v8';
import { MemoryBudget } from '@rserpool/core';
import type { InputBudgets } from '@rserpool/core';

interface HeapBudgets extends InputBudgets {
  /** For the HTTP requests of gateways and handlers. */
  readonly requests: MemoryBudget;
}

const mebibyte = 1_048_576;
/** Left for the young generation, which V8's limit includes, and for the copies of the one request that is being decoded. */
const headroomBytes = 192 * mebibyte;
const minBudgetBytes = 16 * mebibyte;

/** Bundlers can give each route its own copy of this module, but all copies share one heap. */
const shared = Symbol.for('rserpool.heap-budgets.v1');

/** The budgets that all servers, handlers and gateways on this heap share. */
export function heapBudgets(): HeapBudgets {
  return ((globalThis as { [shared]?: HeapBudgets })[shared] ??= newBudgets(heapLimitBytes()));
}

function newBudgets(heapBytes: number): HeapBudgets {
  const limitBytes = Math.max(minBudgetBytes, Math.min(heapBytes / 3, (heapBytes - headroomBytes) / 2));
  const spareBelowBytes = Math.min(heapBytes / 2, heapBytes - headroomBytes);
  const hasSpareHeap = (moreBytes: number): boolean => usedBytes() + moreBytes < spareBelowBytes;
  return {
    requests: new MemoryBudget(limitBytes, hasSpareHeap),
    waiting: new MemoryBudget(limitBytes, hasSpareHeap),
    running: new MemoryBudget(limitBytes, hasSpareHeap),
  };
}

/** Includes buffers, because the bodies of requests arrive in them. */
function usedBytes(): number {
  const statistics = getHeapStatistics();
  return statistics.used_heap_size + statistics.external_memory;
}

function heapLimitBytes(): number {
  if (process.versions['bun'] === undefined) return getHeapStatistics().heap_size_limit;
  // Bun's heap has no fixed limit, and the one that it reports follows the memory used so far.
  return Math.min(totalmem(), process.constrainedMemory() || Infinity) / 2;
}
