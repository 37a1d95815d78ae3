import { AsyncContext, clearInterval, nextTick, setInterval } from '@rserpool/runtime';

/** The heartbeats of a group are written in one go, which must not delay calls noticeably. */
const maxGroupSize = 64;

interface Member {
  readonly callback: () => void;
  readonly context: AsyncContext;
}

interface Group {
  readonly intervalMs: number;
  readonly members: Set<Member>;
  readonly timer: NodeJS.Timeout;
}

/**
 * Runs callbacks with the same interval from one timer, because waking the process costs more than sending a heartbeat.
 *
 * As with `setInterval`, a callback runs in the async context in which it was started, keeps the process alive until it is stopped, and its
 * exception is uncaught without affecting other callbacks. Unlike with `setInterval`, the first call can come before a whole interval is over.
 */
export class SharedIntervals {
  readonly #groups = new Set<Group>();

  /** @returns a function that stops the calls */
  start(intervalMs: number, callback: () => void): () => void {
    const group = this.#groupWithRoom(intervalMs);
    const member = { callback, context: AsyncContext.capture() };
    group.members.add(member);
    return () => {
      group.members.delete(member);
      if (group.members.size === 0 && this.#groups.delete(group)) clearInterval(group.timer);
    };
  }

  #groupWithRoom(intervalMs: number): Group {
    for (const group of this.#groups) {
      if (group.intervalMs === intervalMs && group.members.size < maxGroupSize) return group;
    }
    const members = new Set<Member>();
    // The timer can outlive its first member, whose stores it must not keep in memory.
    const timer = AsyncContext.root.run(() => setInterval(() => callAll(members), intervalMs));
    const group = { intervalMs, members, timer };
    this.#groups.add(group);
    return group;
  }
}

function callAll(members: ReadonlySet<Member>): void {
  for (const { callback, context } of members) {
    try {
      context.run(callback);
    } catch (error) {
      context.run(() => throwUncaught(error));
    }
  }
}

function throwUncaught(error: unknown): void {
  nextTick(() => {
    throw error;
  });
}
