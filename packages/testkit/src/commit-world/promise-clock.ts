import { setImmediate } from 'node:timers/promises';
import type { VirtualClock } from '@rserpool/virtual-network';

/** Runs a virtual clock for code that uses promises. After an event that has settled one, its continuations run before the next event. */
export class PromiseClock {
  readonly #clock: VirtualClock;
  #hasSettled = false;
  #failure: { readonly thrown: unknown } | undefined;

  constructor(clock: VirtualClock) {
    this.#clock = clock;
  }

  /** Call it in each event that may settle a promise. */
  wake(): void {
    this.#hasSettled = true;
  }

  /** If the task fails, the current run throws. */
  watch(task: Promise<void>): void {
    this.wake();
    task.catch((thrown: unknown) => (this.#failure ??= { thrown }));
  }

  /** @returns whether the condition held within `limitMs` */
  async runUntil(holds: () => boolean, limitMs: number): Promise<boolean> {
    const clock = this.#clock;
    const endMs = clock.nowMs + limitMs;
    while (clock.runUntil(() => this.#hasSettled || holds(), endMs - clock.nowMs)) {
      if (!this.#hasSettled) return true;
      await setImmediate();
      this.#hasSettled = false;
      if (this.#failure !== undefined) throw this.#failure.thrown;
    }
    return false;
  }

  async runFor(durationMs: number): Promise<void> {
    await this.runUntil(() => false, durationMs);
  }
}
