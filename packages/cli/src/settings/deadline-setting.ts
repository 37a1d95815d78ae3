import type { SessionOptions } from 'rserpool';
import { duration } from './setting.ts';

export const deadlineSetting = duration(
  '<ms>',
  'give up after this long without any server (default: 30s, and at once if the pool is unknown)',
  { minMs: 1 },
);

/** Whoever names a deadline may start before the servers do. In release 0.1 an unknown pool was an error all the same. */
export function patience({
  deadline,
  compatibility,
}: {
  readonly deadline: number | undefined;
  readonly compatibility: '0.1' | '0.2' | undefined;
}): Pick<SessionOptions, 'deadlineMs' | 'waitForPool'> {
  return {
    deadlineMs: deadline ?? 30_000,
    waitForPool: deadline !== undefined && compatibility !== '0.1',
  };
}
