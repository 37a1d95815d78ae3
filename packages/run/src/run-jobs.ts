import { resolve } from 'node:path';
import { PoolUser } from 'rserpool';
import type { PoolUserOptions } from 'rserpool';
import { defaultKeepMs, PoolRun } from './client/pool-run.ts';
import type { RunOptions } from './client/pool-run.ts';
import { startInSlurm } from './client/slurm.ts';
import type { SlurmOptions } from './client/slurm.ts';
import { timingThatKeeps } from './conversation.ts';
import { scriptingPool } from './element/serve-scripting.ts';
import type { Job } from './jobs/job-queue.ts';
import { JobSigner } from './permit.ts';

export interface RunJobsOptions extends Partial<Omit<RunOptions, 'signer'>> {
  readonly client?: PoolUserOptions | undefined;
  readonly sign?: string | undefined;
  readonly slurm?: Omit<SlurmOptions, 'isBusy'> | undefined;
}

/** Runs jobs in a pool, from the connection to the last result. */
export async function runJobs(
  jobs: readonly Job[],
  { client, sign, slurm, pool = scriptingPool, ...options }: RunJobsOptions,
): Promise<Record<'total' | 'succeeded' | 'failed' | 'repeated', number>> {
  const signer = sign === undefined ? undefined : await JobSigner.create(sign, pool);
  const timing = { ...timingThatKeeps(options.keepMs ?? defaultKeepMs), ...client?.timing };
  const user = new PoolUser({ ...client, timing });
  const run = new PoolRun(user, jobs, {
    pool,
    signer,
    retries: 1,
    directory: resolve(),
    basefiles: [],
    signal: new AbortController().signal,
    tell: () => undefined,
    onStart: () => undefined,
    onRepeat: () => undefined,
    onEnd: () => Promise.resolve(),
    ...options,
  });
  const leave = slurm && startInSlurm({ ...slurm, isBusy: () => run.state.waiting > 0 });
  try {
    await run.run();
    return run.state;
  } finally {
    leave?.();
    await user.close();
  }
}
