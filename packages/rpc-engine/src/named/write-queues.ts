import type { SessionEntry } from './session-entry.ts';

/** A call that changes its session. */
export interface QueuedWriter {
  /** The same for all its tries. */
  readonly id: string;
  /** An earlier call has left the queue, and last knew this entry. @param isFirst this one may go on now */
  onQueueMoved(entry: SessionEntry, isFirst: boolean): void;
}

/** The changes of one session take turns in their holder. Only the first one reads and writes the store, where it meets other holders. */
export class WriteQueues {
  /** By the session's id, the oldest first. */
  readonly #queues = new Map<string, Set<QueuedWriter>>();

  /** @returns whether the call may go on. A retry never waits for its own earlier try. */
  join(sessionId: string, call: QueuedWriter): boolean {
    const [first] = this.#queues.getOrInsertComputed(sessionId, () => new Set()).add(call);
    return first?.id === call.id;
  }

  hasWaiters(sessionId: string): boolean {
    return (this.#queues.get(sessionId)?.size ?? 0) > 1;
  }

  leave(sessionId: string, call: QueuedWriter, entry: SessionEntry): void {
    const queue = this.#queues.get(sessionId);
    const [before] = queue ?? [];
    if (queue?.delete(call) !== true) return;
    const [first] = queue;
    if (first === undefined) this.#queues.delete(sessionId);
    else if (before === call) for (const each of queue) each.onQueueMoved(entry, each.id === first.id);
  }
}
