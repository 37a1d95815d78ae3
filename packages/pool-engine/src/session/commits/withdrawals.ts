import type { Host, Timer } from '../../port/host.ts';

/** A server answers as soon as it reads the notice. One that does not may be blocked or dead, and a failover is then the faster way. */
const answerTimeoutMs = 1_000;

interface Owner {
  send(messageNumber: number): void;
  /** {@link Withdrawals.isPending} has become false for a request, because the server has not answered. */
  onTimeout(): void;
}

/**
 * Asks one server to drop requests that its application has not read. That saves the failover which otherwise keeps a request out of the
 * state. A failover also gets a session away from a stuck `serve`, so a server that stays stuck is no longer asked.
 */
export class Withdrawals {
  readonly #host: Host;
  readonly #stuckAfterMs: number;
  readonly #owner: Owner;
  /** The requests about which the server has not answered yet, by their numbers. */
  readonly #pending = new Map<number, Timer>();
  /** The first withdrawal since the server has last committed a message or waited for one. */
  #stalledSinceMs: number | undefined;

  constructor(host: Host, stuckAfterMs: number, owner: Owner) {
    this.#host = host;
    this.#stuckAfterMs = stuckAfterMs;
    this.#owner = owner;
  }

  get isStalled(): boolean {
    return this.#stalledSinceMs !== undefined;
  }

  isPending(messageNumber: number | undefined): boolean {
    return messageNumber !== undefined && this.#pending.has(messageNumber);
  }

  ask(messageNumber: number): void {
    const nowMs = this.#host.nowMs();
    this.#stalledSinceMs ??= nowMs;
    if (nowMs - this.#stalledSinceMs >= this.#stuckAfterMs) return;
    const timer = this.#host.setTimer(answerTimeoutMs, () => {
      this.#pending.delete(messageNumber);
      this.#owner.onTimeout();
    });
    this.#pending.set(messageNumber, timer);
    this.#owner.send(messageNumber);
  }

  /** @returns whether the server was asked about this request */
  onAnswer(messageNumber: number): boolean {
    this.#pending.get(messageNumber)?.cancel();
    return this.#pending.delete(messageNumber);
  }

  /** The server has committed a message, or waits for one. */
  onProgress(): void {
    this.#stalledSinceMs = undefined;
  }

  stop(): void {
    for (const timer of this.#pending.values()) timer.cancel();
  }
}
