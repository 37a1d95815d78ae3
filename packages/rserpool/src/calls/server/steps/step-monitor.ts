import type { Log } from '@rserpool/pool';
import { KnownErrorClasses } from './known-error-classes.ts';

/** Warnings can contain property names, so their number must be bounded. */
const maxRememberedWarnings = 1_000;

/** The served classes and objects that have a discarded run which never ends. Servers in one process share the resources that it holds. */
const withSuspendedRuns = new WeakSet<object>();

/** Counts calls with steps, for metrics. */
export interface StepMeter {
  /** A call was left unfinished for the first time. */
  onUnfinished(method: string): void;
  /** Its caller has made such a call again, and it has finished. */
  onRecovered(method: string): void;
}

/** What one server knows about the steps of all its calls. */
export class StepMonitor {
  readonly errorClasses = new KnownErrorClasses();
  meter: StepMeter | undefined;
  /** Fires when the server stops. Connections that end afterwards were probably ended by the server. */
  stopSignal: AbortSignal | undefined;
  /** Running functions of steps, and handlers that are unwinding. A drain waits for them, even if their caller has gone. */
  readonly work = new Set<Promise<unknown>>();
  readonly #handlers: object;
  readonly #log: Log;
  readonly #warnings = new Set<string>();

  constructor(handlers: object, log: Log) {
    this.#handlers = handlers;
    this.#log = log;
  }

  /** A likely reason for a timeout outside of steps, if one is known. */
  get timeoutHint(): string | undefined {
    return withSuspendedRuns.has(this.#handlers)
      ? "No step was running. An interrupted run may still hold a lock, a connection or a limiter's slot, because its 'finally' never ran. Set the server's option 'unwind: true'."
      : undefined;
  }

  onSuspendedRun(): void {
    withSuspendedRuns.add(this.#handlers);
  }

  track(work: Promise<unknown>, onSettled?: () => void): void {
    const forget = (): void => {
      this.work.delete(settled);
      onSettled?.();
    };
    // The set holds only a derived promise, so a handler that waits forever can still be garbage-collected.
    const settled: Promise<unknown> = work.then(forget, forget);
    this.work.add(settled);
  }

  /** Logs each text once for each method. Step names, sizes and indexes vary, so they do not count. */
  warnOfLoss(method: string, step: string, text: string): void {
    const warning = `${method} ${text.replaceAll(/\b\d+\b/g, '')}`;
    if (this.#warnings.has(warning) || this.#warnings.size >= maxRememberedWarnings) return;
    this.#warnings.add(warning);
    this.#log('warn', 'step outcome changed', { text, method, step });
  }
}
