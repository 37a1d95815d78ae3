import type { Host } from '../port/host.ts';

/**
 * Splits long work, so that messages are handled in between. `slice` does a limited part and returns whether there is
 * more. The first part runs at once, and each further part in a timer's call.
 */
export function workInSlices(host: Host, slice: () => boolean): void {
  if (slice()) host.setTimer(0, () => workInSlices(host, slice));
}

/** The first `count` items of a sequence that may be long. */
export function firstOf<T>(items: Iterable<T>, count: number): T[] {
  const first: T[] = [];
  for (const item of items) {
    if (first.length >= count) break;
    first.push(item);
  }
  return first;
}
