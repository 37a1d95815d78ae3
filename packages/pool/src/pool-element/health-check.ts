import { redactCredentials } from '@rserpool/pool-engine';
import type { Host } from '@rserpool/pool-engine';
import { onAbort, setImmediate } from '@rserpool/runtime';
import { deferred } from '../waiting.ts';
import { formatThrown } from '../format-thrown.ts';

/** How a server's health is checked. */
export interface HealthCheckOptions {
  /** The pause between the end of one call of `healthy` and the next call. Default: 1,000. */
  readonly healthCheckIntervalMs?: number | undefined;
  /**
   * A health check counts as timed out each time that it has run for this long. The server goes on waiting for it, and starts the next
   * one only after four times this time. That wait doubles with each check that never ends, up to a minute. Default: 5,000.
   */
  readonly healthCheckTimeoutMs?: number | undefined;
  /**
   * How many failed health checks in a row make the server sick, and how many timeouts in a row make it slow. Default: 2, since a single
   * one may be an accident.
   */
  readonly healthCheckFailures?: number | undefined;
  /** How many passed health checks in a row put the server into service, also at its start. Default: 1. */
  readonly healthCheckSuccesses?: number | undefined;
}

/** What the health checks say about a server. */
export type Health =
  | { readonly state: 'healthy' }
  | { readonly state: 'slow'; readonly reason: string }
  /** `isUndecided`: the last check has not said no, but too few have passed yet. */
  | { readonly state: 'sick'; readonly reason: string; readonly isUndecided?: true };

export const healthCheckDefaults = { intervalMs: 1_000, timeoutMs: 5_000 } as const;

/** The first wait for a check that has timed out, as a multiple of the timeout. */
const firstWaitInTimeouts = 4;
const maxWaitMs = 60_000;

/**
 * Whether the server works, or why it does not.
 * @param signal aborted when nobody waits for the answer any more
 */
export type Check = (signal: AbortSignal) => Promise<true | string>;

interface Checked {
  readonly check: Check;
  readonly host: Host;
  /** Ends the checks. */
  readonly signal: AbortSignal;
}

type Answer = { readonly verdict: true | string } | { readonly thrown: unknown };

/** 'passed late': the check has timed out before. */
type Finding =
  | { readonly type: 'passed' | 'passed late' }
  | { readonly type: 'failed' | 'timed out'; readonly reason: string };

/** Asks the application again and again whether it works. Yields its health after the first finding, and then each change. */
export async function* healthChanges(
  checked: Checked,
  options: HealthCheckOptions,
): AsyncGenerator<Health, void> {
  const record = new HealthRecord(options);
  let last: string | undefined;
  for await (const finding of findings(checked, options)) {
    const health = record.add(finding);
    const text = JSON.stringify(health);
    if (text !== last) yield health;
    last = text;
  }
}

/** The option `healthy` as a check. JavaScript programs return any value. */
export function checkOf(healthy: () => unknown): Check {
  return async () => Boolean(await healthy()) || "option 'healthy' says no";
}

export function hasSaidNo(health: Health): boolean {
  return health.state === 'sick' && health.isUndecided !== true;
}

/** Logs that a server has become slow, or has recovered from that. */
export function logSlowness(host: Host, pool: string, now: Health, before: Health): void {
  if (now.state === 'slow' && before.state !== 'slow') {
    const text = 'the server stays in its pool, but gets new work only while no other server is healthy';
    host.log('warn', 'slow health check', { text, pool, reason: now.reason });
  } else if (now.state === 'healthy' && before.state === 'slow') host.log('info', 'no longer slow', { pool });
}

/** Turns findings into a state. A timeout says nothing against the last answer, so it never makes a server sick, nor ends a sickness. */
class HealthRecord {
  readonly #maxFailures: number;
  readonly #minSuccesses: number;
  #health: Health = {
    state: 'sick',
    reason: 'its health check has not passed often enough yet',
    isUndecided: true,
  };
  /** Since the last check that passed. */
  #failures = 0;
  /** Since the last check that failed. */
  #passes = 0;
  /** Since the last check that passed in time. */
  #timeouts = 0;
  /** Since the last other finding. */
  #passesInTime = 0;
  #timeoutReason = '';

  constructor({ healthCheckFailures = 2, healthCheckSuccesses = 1 }: HealthCheckOptions) {
    this.#maxFailures = healthCheckFailures;
    this.#minSuccesses = healthCheckSuccesses;
  }

  add(finding: Finding): Health {
    this.#passesInTime = finding.type === 'passed' ? this.#passesInTime + 1 : 0;
    if (finding.type === 'failed') this.#failed(finding.reason);
    else if (finding.type === 'timed out') this.#timedOut(finding.reason);
    else this.#passed();
    return this.#health;
  }

  #failed(reason: string): void {
    this.#passes = 0;
    this.#failures++;
    if (this.#health.state === 'sick' || this.#failures >= this.#maxFailures)
      this.#health = { state: 'sick', reason };
  }

  #timedOut(reason: string): void {
    this.#timeouts++;
    this.#timeoutReason = reason;
    if (this.#health.state !== 'sick') {
      if (this.#timeouts >= this.#maxFailures) this.#health = { state: 'slow', reason };
    } else if (this.#failures === 0) this.#health = { state: 'sick', reason, isUndecided: true };
  }

  #passed(): void {
    this.#failures = 0;
    this.#passes++;
    if (this.#passesInTime > 0) this.#timeouts = 0;
    if (this.#passesInTime >= this.#minSuccesses) this.#health = { state: 'healthy' };
    else if (this.#health.state === 'sick' && this.#passes >= this.#minSuccesses)
      this.#health = { state: 'slow', reason: this.#timeoutReason };
  }
}

/**
 * Runs one check at a time, since a further one would only lengthen the queue in which the first waits. A check may never end, for
 * example on a dead connection, so it is abandoned at last.
 */
async function* findings(
  { check, host, signal }: Checked,
  {
    healthCheckIntervalMs = healthCheckDefaults.intervalMs,
    healthCheckTimeoutMs: timeoutMs = healthCheckDefaults.timeoutMs,
  }: HealthCheckOptions,
): AsyncGenerator<Finding, void> {
  const timedOut = {
    type: 'timed out',
    reason: `its health check has not answered within ${timeoutMs} ms`,
  } as const;
  const mostTimeouts = Math.max(firstWaitInTimeouts, Math.floor(maxWaitMs / timeoutMs));
  let allowedTimeouts = firstWaitInTimeouts;
  let lastThrown: string | undefined;
  do {
    const running = new RunningCheck(check, host, signal);
    let answer: Answer | undefined;
    let timeouts = 0;
    while (timeouts < allowedTimeouts) {
      answer = await running.answerWithin(timeoutMs);
      if (signal.aborted) return;
      if (answer !== undefined) break;
      timeouts++;
      yield timedOut;
    }
    running.end();
    allowedTimeouts =
      answer === undefined ? Math.min(2 * allowedTimeouts, mostTimeouts) : firstWaitInTimeouts;
    if (answer === undefined) continue;
    if ('verdict' in answer) {
      lastThrown = undefined;
      const { verdict } = answer;
      if (verdict === true) yield { type: timeouts === 0 ? 'passed' : 'passed late' };
      else yield { type: 'failed', reason: verdict };
      continue;
    }
    const reason = reasonOf(answer.thrown);
    if (reason !== lastThrown) host.log('warn', 'healthy threw', { text: formatThrown(answer.thrown) });
    lastThrown = reason;
    // After a timeout, an exception is commonly the longer timeout of a database driver, whose queue is full.
    if (timeouts === 0) yield { type: 'failed', reason };
  } while (await pause(host, healthCheckIntervalMs, signal));
}

/** @returns false if the signal has ended the pause */
async function pause(host: Host, forMs: number, signal: AbortSignal): Promise<boolean> {
  if (signal.aborted) return false;
  const over = deferred<boolean>();
  const timer = host.setTimer(forMs, () => over.resolve(true));
  const unsubscribe = onAbort(signal, () => over.resolve(false));
  return over.promise.finally(() => {
    timer.cancel();
    unsubscribe();
  });
}

/** One call of a check. */
class RunningCheck {
  readonly #host: Host;
  readonly #ended = new AbortController();
  readonly #unsubscribe: () => void;
  #answer: Answer | undefined;
  #wake = (): void => undefined;

  constructor(check: Check, host: Host, stopped: AbortSignal) {
    this.#host = host;
    this.#unsubscribe = onAbort(stopped, () => {
      this.#ended.abort();
      this.#wake();
    });
    const take = (answer: Answer): void => {
      this.#answer = answer;
      this.#wake();
    };
    check(this.#ended.signal).then(
      (verdict) => take({ verdict }),
      (thrown: unknown) => take({ thrown }),
    );
  }

  async answerWithin(timeoutMs: number): Promise<Answer | undefined> {
    if (this.#answer !== undefined || this.#ended.signal.aborted) return this.#answer;
    const woken = deferred();
    this.#wake = () => woken.resolve();
    // While the event loop was blocked the answer may have arrived: it is read first.
    const timer = this.#host.setTimer(timeoutMs, () => setImmediate(() => woken.resolve()));
    await woken.promise;
    timer.cancel();
    return this.#answer;
  }

  end(): void {
    this.#unsubscribe();
    this.#ended.abort();
  }
}

function reasonOf(thrown: unknown): string {
  const message = thrown instanceof Error ? thrown.message : thrown;
  const hasText = typeof message === 'string' && /[^\p{C}\s]/u.test(message);
  return hasText ? redactCredentials(message) : formatThrown(thrown);
}
