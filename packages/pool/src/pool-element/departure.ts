/** Who has made a server leave its pool. */
export type Initiator = 'signal' | 'application';

/** Lets the application's own call of `drain`, `deregister` or `abort` replace the drain that a process signal starts. */
export class Departure {
  /** Defined once the application has stopped the server. Resolves when that is finished. */
  #ofApplication: Promise<void> | undefined;
  /** Defined once a signal has begun a drain. It calls off the time limits of that drain. */
  #ofSignal: AbortController | undefined;

  get wasBegunBySignal(): boolean {
    return this.#ofSignal !== undefined;
  }

  byApplication(leaving: Promise<void>): Promise<void> {
    this.#ofSignal?.abort();
    this.#ofApplication = leaving;
    return leaving;
  }

  /** Drains, unless the application does. Resolves when the server has left in either way. */
  async bySignal(drain: (replaced: AbortSignal) => Promise<void>): Promise<Initiator> {
    if (this.#ofApplication === undefined) {
      this.#ofSignal ??= new AbortController();
      await drain(this.#ofSignal.signal);
    }
    if (this.#ofApplication === undefined) return 'signal';
    await this.#ofApplication;
    return 'application';
  }
}
