/** Lets one loop sleep until something has happened. What happens while it is awake ends its next sleep. */
export class Wakeup {
  #hasHappened = false;
  #resolve: (() => void) | undefined;

  wake(): void {
    this.#hasHappened = true;
    this.#resolve?.();
  }

  async wait(atMostMs?: number): Promise<void> {
    const timer = atMostMs === undefined ? undefined : setTimeout(() => this.wake(), atMostMs);
    if (!this.#hasHappened) await new Promise<void>((resolve) => (this.#resolve = resolve));
    clearTimeout(timer);
    this.#hasHappened = false;
    this.#resolve = undefined;
  }
}
