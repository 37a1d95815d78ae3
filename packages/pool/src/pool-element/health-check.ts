import { redactCredentials } from '@rserpool/pool-engine';
import type { Host } from '@rserpool/pool-engine';
import { sleep } from '@rserpool/runtime';
import { deferred } from '../waiting.ts';
import { formatThrown } from '../format-thrown.ts';

/** How a server's health is checked. */
export interface HealthCheckOptions {
  /** The pause between two calls of `healthy`. Default: 1,000. */
  readonly healthCheckIntervalMs?: number | undefined;
  /** A health check that takes longer has failed. Default: 5,000. */
  readonly healthCheckTimeoutMs?: number | undefined;
  /** How many failed health checks in a row make the server sick. Default: 2, since a single failure may be an accident. */
  readonly healthCheckFailures?: number | undefined;
  /** How many passed health checks in a row put the server into service, also at its start. Default: 1. */
  readonly healthCheckSuccesses?: number | undefined;
}

const noAnswer = Symbol('no answer');

interface Checked {
  readonly works: () => boolean | Promise<boolean>;
  /** What it means that `works` has just said no. */
  readonly whyNot: () => string;
  readonly host: Host;
  /** Ends the checks. */
  readonly signal: AbortSignal;
}

/** Asks the application again and again whether it works. Yields why it is sick, or undefined: after the first check, then each change. */
export async function* sicknesses(
  checked: Checked,
  options: HealthCheckOptions,
): AsyncGenerator<string | undefined, void> {
  const {
    healthCheckIntervalMs: intervalMs = 1_000,
    healthCheckTimeoutMs: timeoutMs = 5_000,
    healthCheckFailures = 2,
    healthCheckSuccesses = 1,
  } = options;
  const { host, signal } = checked;
  let sickness: string | undefined = 'its health check has not passed often enough yet';
  let [failures, successes] = [0, 0];
  for (let isFirst = true, lastProblem; ; isFirst = false) {
    const { problem, thrown } = await check(checked, timeoutMs);
    if (signal.aborted) return;
    if (thrown !== undefined && problem !== lastProblem) host.log('warn', 'healthy threw', { text: thrown });
    lastProblem = problem;
    [failures, successes] = problem === undefined ? [0, successes + 1] : [failures + 1, 0];
    const before: string | undefined = sickness;
    if (successes >= healthCheckSuccesses) sickness = undefined;
    else if (problem !== undefined && (before !== undefined || failures >= healthCheckFailures))
      sickness = problem;
    if (isFirst || sickness !== before) yield sickness;
    if (!(await sleep(intervalMs, true, { signal }).catch(() => false))) return;
  }
}

async function check(
  { works, whyNot, host }: Checked,
  timeoutMs: number,
): Promise<{ problem?: string; thrown?: string }> {
  const late = deferred<typeof noAnswer>();
  const timer = host.setTimer(timeoutMs, () => late.resolve(noAnswer));
  try {
    const answer = await Promise.race([works(), late.promise]);
    if (answer === noAnswer) return { problem: `its health check has not answered within ${timeoutMs} ms` };
    return answer ? {} : { problem: whyNot() };
  } catch (thrown) {
    const message = thrown instanceof Error ? thrown.message : thrown;
    const hasText = typeof message === 'string' && /[^\p{C}\s]/u.test(message);
    return {
      problem: hasText ? redactCredentials(message) : formatThrown(thrown),
      thrown: formatThrown(thrown),
    };
  } finally {
    timer.cancel();
  }
}
