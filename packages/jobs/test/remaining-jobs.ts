import { LoggedJobs } from '../src/engine/job-log.ts';

/** The jobs that the log does not know as succeeded. A line that was cut off by a crash has no end, and does not count. */
export function remainingJobs<T extends { readonly command: string }>(
  jobs: readonly T[],
  log: string,
): readonly T[] {
  const logged = new LoggedJobs(log.split('\n').slice(0, -1));
  return jobs.filter((job) => logged.take(job) === undefined);
}
