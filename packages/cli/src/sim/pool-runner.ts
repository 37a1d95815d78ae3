import { mkdtemp, rm } from 'node:fs/promises';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { runJobs, type RunJobsOptions } from '@rserpool/jobs';
import { readBatch, type Runner, writeBatches } from '@rserpool/simulator';

/** Hands batches of runs to the client of `rserpool run`, which repeats those of lost machines. */
export function poolRunner(options: RunJobsOptions, stallTimeoutMs: number): Runner {
  return async (tasks, onOutcome, signal) => {
    const directory = await mkdtemp(join(tmpdir(), 'rserpool-sim-'));
    try {
      const { basefile, batches } = writeBatches(tasks, directory, stallTimeoutMs);
      const jobs = batches.map(({ command, input }, index) => ({
        seq: index + 1,
        values: [],
        names: [],
        command,
        inputs: [input],
        returns: [],
      }));
      await runJobs(jobs, {
        ...options,
        ...(signal && { signal }),
        directory,
        basefiles: [basefile],
        retries: 6, // a batch that somebody has killed counts as failed
        async onEnd({ seq }, { outcome, text, host, stdout, stderr }) {
          if (outcome !== 'succeeded')
            throw new Error(`a batch on ${host} ${text}: ${(await stderr.text()).trim().slice(-2_000)}`);
          const first = batches[seq - 1]?.index ?? NaN;
          for (const [index, each] of readBatch(await stdout.text()).entries())
            onOutcome(first + index, each);
        },
      });
    } finally {
      await rm(directory, { recursive: true, force: true });
    }
  };
}
