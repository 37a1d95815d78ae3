/** A timer that has been started and has not expired. */
export interface Timer {
  /** Stops it; does nothing once it has expired. */
  cancel(): void;
  /** Lets the process exit before the timer expires. Hosts without a process do not have it. */
  unref?(): void;
}

export type LogLevel = 'error' | 'warn' | 'info' | 'debug';

/**
 * Everything that an engine gets from outside: a clock, timers, randomness and a log. An engine runs only inside calls
 * of its methods and of callbacks that it gave to its host. These calls never overlap, and each returns in bounded
 * time.
 */
export interface Host {
  /** Monotonic time in milliseconds from an arbitrary start. */
  nowMs(): number;
  /** How long the event loop has been idle so far. Undefined if the host cannot tell. */
  idleMs?(): number | undefined;
  /** Calls back once, not before `delayMs` from now, and never inside this call. */
  setTimer(delayMs: number, onExpiry: () => void): Timer;
  /** A uniformly distributed unsigned 32-bit integer. Peers must not be able to predict it, since identifiers depend on it. */
  randomUint32(): number;
  /** `event` is a short fixed phrase; variable details belong in `fields`. */
  log(level: LogLevel, event: string, fields?: Readonly<Record<string, unknown>>): void;
}
