/** What a process retains after garbage collection. */
export interface Usage {
  /** Objects and buffers, without compiled code. */
  readonly heapBytes: number;
  readonly descriptors: number;
  readonly timers: number;
}

/** How much a process may grow between two measurements, however many peers have passed. */
const allowedGrowth: Usage = { heapBytes: 400_000, descriptors: 8, timers: 8 };

export const resources = ['heapBytes', 'descriptors', 'timers'] as const;

export function leakedResources(before: Usage, after: Usage): (keyof Usage)[] {
  return resources.filter((name) => after[name] - before[name] > allowedGrowth[name]);
}
