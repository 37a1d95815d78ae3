import { stat } from 'node:fs/promises';
import { setTimeout as sleep } from 'node:timers/promises';
import { lacks, missingLinux } from '@rserpool/testkit/needs';
import { describe, expect, onTestFinished, test, vi } from 'vitest';
import { graceMs } from '../src/element/keeper.ts';
import { ShutdownWatch } from '../src/element/shutdown-watch.ts';

/** In the past, so that a SIGCONT of these tests delays no job of later ones. */
const startMs = -60_000;

function watchWithStoppedClock() {
  const clock = vi.spyOn(performance, 'now').mockReturnValue(startMs);
  onTestFinished(() => clock.mockRestore());
  const watch = new ShutdownWatch();
  const shutDown = (): void => {
    watch.keeperKilled();
    watch.leave();
  };
  const judge = (exitCode: number): Promise<boolean> =>
    watch.hasInterrupted({ exitCode, signal: 0 }, startMs, new AbortController().signal);
  return { clock, shutDown, judge };
}

describe.skipIf(lacks(missingLinux('signals')))('a job counts as interrupted', () => {
  test('although Node reports its exit code 0 before the earlier SIGCONT', async () => {
    const { shutDown, judge } = watchWithStoppedClock();
    process.once('SIGCONT', () => setTimeout(shutDown, 50));

    await stat('.'); // like a job's end, this continues while Node handles the results of a poll
    process.kill(process.pid, 'SIGCONT');

    expect(await judge(0)).toBe(true);
  });

  test("although the machine's signal is still pending when the wait expires", async () => {
    const { clock, shutDown, judge } = watchWithStoppedClock();
    process.once('SIGWINCH', shutDown); // harmless, unlike SIGTERM
    const verdict = judge(143);
    for (let turn = 0; turn < 5; turn++) await sleep(1);

    // The machine stalls until its next look at the clock, and the signal comes meanwhile.
    clock.mockImplementation(() => {
      process.kill(process.pid, 'SIGWINCH');
      return startMs + graceMs;
    });

    expect(await verdict).toBe(true);
  });
});
