import { stat } from 'node:fs/promises';
import { lacks, missingLinux } from '@rserpool/testkit/needs';
import { expect, onTestFinished, test, vi } from 'vitest';
import { ShutdownWatch } from '../src/element/shutdown-watch.ts';

test.skipIf(lacks(missingLinux('signals')))(
  'a job that exits with 0 counts as interrupted, although Node reports its end before the earlier SIGCONT',
  async () => {
    // The watch's wait cannot expire during this test, and is over for all later ones.
    const nowMs = -60_000;
    const clock = vi.spyOn(performance, 'now').mockReturnValue(nowMs);
    onTestFinished(() => clock.mockRestore());
    const watch = new ShutdownWatch();
    const shutDown = (): void => {
      watch.keeperKilled();
      watch.leave();
    };
    process.once('SIGCONT', () => setTimeout(shutDown, 50));

    await stat('.'); // like a job's end, this continues while Node handles the results of a poll
    process.kill(process.pid, 'SIGCONT');
    const verdict = watch.hasInterrupted({ exitCode: 0, signal: 0 }, nowMs, new AbortController().signal);

    expect(await verdict).toBe(true);
  },
);
