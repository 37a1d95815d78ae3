import type { CallEnding } from '@rserpool/rpc-engine';
import { clearInterval, setInterval } from '@rserpool/runtime';
import type { ElementDescription } from '@rserpool/wire';

const intervalMs = 5_000;
/** Clients send a bad server only a call now and then, so its figures outlast a minute without any. */
const maxIdleIntervals = 12;
/** Each change costs a registration, so a figure must change by this factor, and by more than 1 % or 1 ms. */
const newsFactor = 1.25;

type Figures = Pick<ElementDescription, 'errorPercent' | 'latencyMs'>;

/** A server's errors and latency for `top`, `dump` and the dashboard: those of the last interval in which calls have ended. */
export class RecentCalls {
  #sums = { calls: 0, errors: 0, timed: 0, waitedMs: 0 };

  onOutcome(outcome: CallEnding, waitedMs: number | undefined): void {
    const sums = this.#sums;
    if (outcome !== 'moved') sums.calls++;
    if (outcome === 'failed' || outcome === 'timeout' || outcome === 'refused') sums.errors++;
    if (waitedMs === undefined) return;
    sums.timed++;
    sums.waitedMs += waitedMs;
  }

  report(tell: (figures: Figures) => void, until: AbortSignal): void {
    let told: Figures = {};
    let idleIntervals = 0;
    const timer = setInterval(() => {
      const { calls, errors, timed, waitedMs } = this.#sums;
      this.#sums = { calls: 0, errors: 0, timed: 0, waitedMs: 0 };
      idleIntervals = calls === 0 ? idleIntervals + 1 : 0;
      if (calls === 0 && idleIntervals < maxIdleIntervals) return;
      const now = {
        ...(calls > 0 && { errorPercent: Math.ceil((100 * errors) / calls) }),
        ...(timed > 0 && { latencyMs: Math.ceil(waitedMs / timed) }),
      };
      if (isNews(now.errorPercent, told.errorPercent) || isNews(now.latencyMs, told.latencyMs))
        tell((told = now));
    }, intervalMs).unref();
    until.addEventListener('abort', () => clearInterval(timer));
  }
}

/** The first error is always news, and so is the end of the errors. */
function isNews(now = -1, told = -1): boolean {
  const [less, more] = [Math.min(now, told), Math.max(now, told)];
  return more > (less <= 0 ? less : Math.max(newsFactor * less, less + 1));
}
