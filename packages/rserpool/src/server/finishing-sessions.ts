import { waitAtMost } from '../waiting.ts';
import type { ServedSession } from './served-session.ts';

/** Lets a drain wait for what `serve` does after its client has closed the session, such as a commit after the loop. */
export class FinishingSessions {
  readonly #timeoutMs: number;
  readonly #finishing = new Set<Promise<void>>();

  /** @param timeoutMs limits the wait for one session, since `serve` need not return at all */
  constructor(timeoutMs = 5_000) {
    this.#timeoutMs = timeoutMs;
  }

  get isEmpty(): boolean {
    return this.#finishing.size === 0;
  }

  /** @param served resolves when the session has ended and `serve` has returned */
  async follow(session: ServedSession, served: Promise<void>): Promise<void> {
    await session.ended;
    if (session.endReason !== 'closed') return;
    const finished = waitAtMost(served, this.#timeoutMs);
    this.#finishing.add(finished);
    await finished;
    this.#finishing.delete(finished);
  }

  finished(timeoutMs: number): Promise<void> {
    return waitAtMost(Promise.all(this.#finishing), timeoutMs);
  }
}
