import { totalmem } from 'node:os';
import { getHeapSpaceStatistics, getHeapStatistics } from 'node:v8';
import type * as WorkerThreads from 'node:worker_threads';

export const mebibyte = 1_048_576;
/** The largest young generation that V8 chooses by itself. */
export const maxYoungGenerationBytes = 192 * mebibyte;
const denoYoungGenerationBytes = 96 * mebibyte;
/** V8's young generation consists of two semi-spaces and an equally large space for large objects. */
const semiSpacesPerYoungGeneration = 3;
/** Shares of the old generation. V8 collects it at the latest halfway between its live objects and its limit, so `tight` is not only garbage. */
const heapShares = { tight: 3 / 4, critical: 7 / 8 };

export interface HeapSize {
  /** V8's `heap_size_limit`, which includes the young generation. */
  readonly limitBytes: number;
  /** The process crashes when its live objects exceed this. */
  readonly oldGenerationBytes: number;
}

export function heapSize(): HeapSize {
  if (process.versions['bun'] !== undefined) {
    // Bun's heap has no fixed limit, and the one that it reports follows the memory used so far.
    const limitBytes = memoryBytes() / 2;
    return { limitBytes, oldGenerationBytes: limitBytes };
  }
  const limitBytes = getHeapStatistics().heap_size_limit;
  const configuredBytes =
    process.versions['deno'] === undefined ? configuredInNode(limitBytes) : configuredInDeno(limitBytes);
  // V8 reports only the sum of both generations. When it chooses their sizes itself, as in a container, the old one has over 90 % of it.
  return { limitBytes, oldGenerationBytes: configuredBytes ?? limitBytes };
}

/** @returns how full the heap is, and the memory outside it, such as Buffers */
export function measureMemory({ oldGenerationBytes }: HeapSize): {
  level: 'roomy' | 'tight' | 'critical';
  bufferBytes: number;
} {
  const { used_heap_size: heapBytes, external_memory: bufferBytes } = getHeapStatistics();
  const tightBytes = heapShares.tight * oldGenerationBytes;
  const oldBytes = heapBytes < tightBytes ? heapBytes : heapBytes - youngBytes();
  if (oldBytes < tightBytes) return { level: 'roomy', bufferBytes };
  return { level: oldBytes < heapShares.critical * oldGenerationBytes ? 'tight' : 'critical', bufferBytes };
}

/** Mostly garbage, and up to 64 MiB. Bun and older releases of Deno do not report spaces. */
function youngBytes(): number {
  if ((process.versions['bun'] ?? process.versions['deno']) !== undefined) return 0;
  return getHeapSpaceStatistics().find((space) => space.space_name === 'new_space')?.space_used_size ?? 0;
}

/** The old generation's size, if flags or a worker's limits set it. It can then be as little as a quarter of V8's limit. */
function configuredInNode(limitBytes: number): number | undefined {
  // Not imported, because `rserpool/rpc/handler` must also load on hosts that have no worker threads.
  const threads = process.getBuiltinModule('node:worker_threads') as
    Partial<typeof WorkerThreads> | undefined;
  const maxYoungGenerationSizeMb = threads?.resourceLimits?.maxYoungGenerationSizeMb ?? NaN;
  const semiSpaceMb =
    flagValue('max-semi-space-size') || maxYoungGenerationSizeMb / semiSpacesPerYoungGeneration;
  if (semiSpaceMb > 0 && Number.isNaN(flagValue('max-heap-size'))) {
    // V8 rounds a semi-space up to a power of two.
    const youngBytes = semiSpacesPerYoungGeneration * 2 ** Math.ceil(Math.log2(semiSpaceMb)) * mebibyte;
    if (youngBytes < limitBytes) return limitBytes - youngBytes;
  }
  const settingsBytes = [
    (flagValue('max-old-space-size-percentage') / 100) * memoryBytes(),
    flagValue('max-old-space-size') * mebibyte,
  ];
  // A setting that does not match V8's limit is not in effect, as when a program changes NODE_OPTIONS for its children.
  return settingsBytes.find((bytes) => bytes < limitBytes && bytes >= limitBytes - maxYoungGenerationBytes);
}

/** Deno hides `--v8-flags` from programs. But without flags, V8 takes at least a quarter of the memory, up to several GB. */
function configuredInDeno(limitBytes: number): number | undefined {
  if (limitBytes >= memoryBytes() / 4) return undefined;
  return Math.max(limitBytes - denoYoungGenerationBytes, limitBytes / 4);
}

/** The last value wins, and the command line overrides NODE_OPTIONS. @returns NaN if the flag is not set */
function flagValue(name: string): number {
  const words = [process.env['NODE_OPTIONS'] ?? '', ...process.execArgv].join(' ');
  const flag = new RegExp(`(?:^|\\s)--?${name}[= ]([\\d.]+)`, 'g');
  return Number([...words.replaceAll('"', '').replaceAll('_', '-').matchAll(flag)].at(-1)?.[1]) || NaN;
}

function memoryBytes(): number {
  return Math.min(totalmem(), process.constrainedMemory() || Infinity);
}
