import type { SessionOptions } from '@rserpool/pool';
import { duration } from './setting.ts';

export const deadlineSetting = duration(
  '<time>',
  'give up after this long without any server (default: 30s, and at once if the pool is unknown)',
  { minMs: 1 },
);

/** Whoever names a deadline may start before the servers do. */
export function patience(values: {
  readonly deadline: number | undefined;
}): Pick<SessionOptions, 'deadlineMs' | 'waitForPool'> {
  return {
    deadlineMs: values.deadline ?? 30_000,
    waitForPool: values.deadline !== undefined,
  };
}
