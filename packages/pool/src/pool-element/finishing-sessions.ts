import { waitAtMost } from '../waiting.ts';
import type { ServedSession } from './served-session.ts';

/** Lets a drain wait for what `serve` does after either side has closed the session, such as a commit after the loop. */
export class FinishingSessions {
  readonly #timeoutMs: number;
  /** The sessions that a drain waits for. Each promise resolves when `serve` has returned, or its time is over. */
  readonly #finishing = new Map<ServedSession, Promise<boolean>>();
  /**
   * The other sessions whose `serve` still runs. Weak, so that a `serve` that waits forever does not keep its session in memory. A weak
   * reference keeps its target until a full collection, so a session that finishes in time gets none.
   */
  readonly #unfinished = new Set<WeakRef<ServedSession>>();
  readonly #collected = new FinalizationRegistry<WeakRef<ServedSession>>((ref) =>
    this.#unfinished.delete(ref),
  );

  /** @param timeoutMs limits the wait for one session, since `serve` need not return at all */
  constructor(timeoutMs = 5_000) {
    this.#timeoutMs = timeoutMs;
  }

  get isEmpty(): boolean {
    return this.#finishing.size === 0;
  }

  /** The sessions that have ended, but whose `serve` has not returned. */
  get unfinished(): ServedSession[] {
    return [...this.#finishing.keys(), ...[...this.#unfinished].flatMap((ref) => ref.deref() ?? [])];
  }

  /** @param served resolves when the session has ended and `serve` has returned */
  async follow(session: ServedSession, served: Promise<void>): Promise<void> {
    await session.ended;
    if (session.mayFinishWork) {
      const finished = waitAtMost(served, this.#timeoutMs);
      this.#finishing.set(session, finished);
      const hasReturned = await finished;
      this.#finishing.delete(session);
      if (hasReturned) return;
    }
    const ref = new WeakRef(session);
    this.#unfinished.add(ref);
    this.#collected.register(session, ref);
    void served.then(() => this.#unfinished.delete(ref));
  }

  async finished(timeoutMs: number): Promise<void> {
    await waitAtMost(Promise.all(this.#finishing.values()), timeoutMs);
  }
}
