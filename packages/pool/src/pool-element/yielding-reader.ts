import type { Host } from '@rserpool/pool-engine';
import { nextTurn } from '@rserpool/runtime';

/** How long a loop may read before the event loop gets a turn. */
const timeSliceMs = 10;

/**
 * Lets the event loop run between messages. A loop with synchronous work would otherwise block it for its whole backlog, so that neither its
 * commits nor its heartbeats would leave.
 */
export function yieldingReader<Item>(
  host: Host,
  reader: AsyncIterator<Item, undefined>,
): AsyncIterableIterator<Item, undefined> {
  const done = { done: true, value: undefined } as const;
  let sliceEndsAtMs = host.nowMs() + timeSliceMs;
  /** Shared by concurrent reads, which keeps them in order. `return` cancels them, so that they take no message from the next loop. */
  let pause: { readonly over: Promise<unknown>; isCancelled: boolean } | undefined;
  const yielding: AsyncIterableIterator<Item, undefined> = {
    next() {
      if (host.nowMs() < sliceEndsAtMs) return reader.next();
      const ownPause = (pause ??= { over: nextTurn(), isCancelled: false });
      return ownPause.over.then(() => {
        if (ownPause.isCancelled) return done;
        pause = undefined;
        sliceEndsAtMs = host.nowMs() + timeSliceMs;
        return reader.next();
      });
    },
    return() {
      if (pause !== undefined) pause.isCancelled = true;
      pause = undefined;
      return reader.return?.() ?? Promise.resolve(done);
    },
    [Symbol.asyncIterator]: () => yielding,
  };
  return yielding;
}
