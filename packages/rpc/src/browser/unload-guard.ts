/** How long a navigation may take to replace the page. It can also be cancelled, or turn out to be a download. */
const navigationMs = 2_000;

/** Firefox cancels a page's requests when a navigation begins, but keeps running its timers. A retry would start the current step again. */
export class UnloadGuard {
  #untilMs = 0;
  readonly #onBeforeUnload = (): void => {
    this.#untilMs = performance.now() + navigationMs;
  };

  /** How long a retry has to wait. */
  get delayMs(): number {
    return Math.max(0, this.#untilMs - performance.now());
  }

  /** Listens only until the signal fires, because such a listener can keep a page out of the back/forward cache. */
  watch(signal: AbortSignal): void {
    (globalThis as Partial<EventTarget>).addEventListener?.('beforeunload', this.#onBeforeUnload, { signal });
  }
}
