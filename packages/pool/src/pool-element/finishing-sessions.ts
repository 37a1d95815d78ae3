import { waitAtMost } from '../waiting.ts';
import type { ServedSession } from './served-session.ts';

/** Lets a drain wait for what `serve` does after either side has closed the session, such as a commit after the loop. */
export class FinishingSessions {
  readonly #timeoutMs: number;
  readonly #finishing = new Set<Promise<void>>();
  /** Weak, so that a `serve` that waits forever does not keep its session in memory. */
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
    return [...this.#unfinished].flatMap((ref) => ref.deref() ?? []);
  }

  /** @param served resolves when the session has ended and `serve` has returned */
  async follow(session: ServedSession, served: Promise<void>): Promise<void> {
    await session.ended;
    const ref = new WeakRef(session);
    this.#unfinished.add(ref);
    this.#collected.register(session, ref);
    void served.then(() => this.#unfinished.delete(ref));
    if (!session.mayFinishWork) return;
    const finished = waitAtMost(served, this.#timeoutMs);
    this.#finishing.add(finished);
    await finished;
    this.#finishing.delete(finished);
  }

  finished(timeoutMs: number): Promise<void> {
    return waitAtMost(Promise.all(this.#finishing), timeoutMs);
  }
}
