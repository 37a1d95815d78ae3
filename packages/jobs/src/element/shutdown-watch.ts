// Slurm, systemd and a system's shutdown signal all processes of a machine, in no fixed order. So a job can end before its machine knows why.
import { constants } from 'node:os';
import { setImmediate as nextTurn, setTimeout as sleep } from 'node:timers/promises';
import type { JobEnd } from '../conversation.ts';
import { graceMs } from './keeper.ts';

const { SIGHUP, SIGINT, SIGKILL, SIGTERM } = constants.signals;
const shutdownSignals = [SIGHUP, SIGINT, SIGKILL, SIGTERM];
const pollIntervalMs = 20;

type Exit = Pick<JobEnd, 'exitCode' | 'signal'>;

/** When this process last got SIGCONT. Slurm sends that to all processes of an allocation before it sends any SIGTERM. */
let continuedAtMs = -Infinity;
const onContinued = (): void => void (continuedAtMs = performance.now());

/**
 * Node learns of a signal when it polls for I/O. On a busy machine, the poll that reports a job's end can miss a signal that came before it.
 * The first immediate runs right after that poll, and only the second one after the next.
 */
async function pendingSignalsHandled(): Promise<void> {
  await nextTurn();
  await nextTurn();
}

/** Decides whether a job has ended by itself, or by the shutdown of its machine. */
export class ShutdownWatch {
  #isLeaving = false;
  #keeperKilledAtMs = -Infinity;

  constructor() {
    process.off('SIGCONT', onContinued).on('SIGCONT', onContinued); // one listener for all elements of a process
  }

  /** The machine has begun to shut down. */
  leave(): void {
    this.#isLeaving = true;
  }

  /** The keeper only dies if somebody signals more than the machine's main process, so its jobs are probably signalled too. */
  keeperKilled(): void {
    this.#keeperKilledAtMs = performance.now();
  }

  /**
   * Waits up to `graceMs` if the machine's own signal may still be on its way.
   * @param signal ends the wait
   */
  async hasInterrupted(exit: Exit, startedAtMs: number, signal: AbortSignal): Promise<boolean> {
    await pendingSignalsHandled();
    const wasKilled = shutdownSignals.includes(exit.signal || exit.exitCode - 128); // shells report signal n as 128 + n
    // A program that catches SIGTERM can end with any code, also with 0 and half of its result.
    const isInterrupted = (): boolean =>
      this.#isLeaving && (wasKilled || this.#keeperKilledAtMs >= startedAtMs);
    const warnedAtMs = wasKilled ? performance.now() : Math.max(continuedAtMs, this.#keeperKilledAtMs);
    while (!isInterrupted() && !signal.aborted && performance.now() < warnedAtMs + graceMs)
      await sleep(pollIntervalMs);
    await pendingSignalsHandled(); // after a stall, Node runs expired timers before it polls
    return isInterrupted();
  }
}
