import { clearInterval, onAbort, setInterval } from '@rserpool/transport';

const intervalMs = 2_000;
/** Each report costs a registration, so the number must change by more than this share. */
const newsShare = 0.05;

/** Reports the number of a message server's sessions for `top` and the dashboard, whenever it has changed enough. */
export function reportSessionCount(
  sessions: ReadonlySet<unknown>,
  report: (count: number) => void,
  until: AbortSignal,
): void {
  let reportedCount = 0;
  const timer = setInterval(() => {
    if (Math.abs(sessions.size - reportedCount) <= newsShare * reportedCount) return;
    reportedCount = sessions.size;
    report(reportedCount);
  }, intervalMs).unref();
  onAbort(until, () => clearInterval(timer));
}
