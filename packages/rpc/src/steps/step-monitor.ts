/** Counts calls with steps, for metrics. */
export interface StepMeter {
  /** A call was left unfinished for the first time. */
  onUnfinished(method: string): void;
  /** Its caller has made such a call again, and it has finished. */
  onRecovered(method: string): void;
}

/** What one server knows about the steps of all its calls. */
export class StepMonitor {
  meter: StepMeter | undefined;
  /** Fires when the server stops. Connections that end afterwards were probably ended by the server. */
  stopSignal: AbortSignal | undefined;
  /** Running functions of steps, and handlers that are unwinding. A drain waits for them, even if their caller has gone. */
  readonly work = new Set<Promise<unknown>>();

  track(work: Promise<unknown>, onSettled?: () => void): void {
    const forget = (): void => {
      this.work.delete(settled);
      onSettled?.();
    };
    // The set holds only a derived promise, so a handler that waits forever can still be garbage-collected.
    const settled: Promise<unknown> = work.then(forget, forget);
    this.work.add(settled);
  }
}
