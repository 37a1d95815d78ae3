// An open loop: calls begin at random times, whatever has become of earlier ones.
import { setTimeout as sleep } from 'node:timers/promises';
import { RandomStream } from '@rserpool/virtual-network';
import { methodsOf } from './kinds.ts';
import type { Client, Row } from './kinds.ts';

export interface Phase {
  readonly callsPerSecond: number;
  readonly durationMs: number;
}

export interface Load {
  /** The same seed gives every system the same arrivals. */
  readonly seed: number;
  readonly phases: readonly Phase[];
}

export interface Outcome {
  /** When the call was due, from the start of the first phase. So a client that falls behind cannot hide a delay. */
  readonly atMs: number;
  tookMs: number;
  /** `ok`; `late` for an answer after the timeout; `unanswered` if it was still open at the end; or the code of its error. */
  code: string;
}

function* arrivalsOf(phases: readonly Phase[], random: RandomStream): Generator<number> {
  let startMs = 0;
  for (const { callsPerSecond, durationMs } of phases) {
    const gapMs = (): number => random.nextExponential(1_000 / callsPerSecond);
    for (let atMs = gapMs(); atMs < durationMs; atMs += gapMs()) yield startMs + atMs;
    startMs += durationMs;
  }
}

/** @returns the outcomes, whose indexes are the numbers of the calls */
export async function offer(client: Client, row: Row, { seed, phases }: Load): Promise<Outcome[]> {
  const random = new RandomStream(seed);
  const methods = methodsOf(row.kind);
  const outcomes: Outcome[] = [];
  const calls: Promise<void>[] = [];
  const startMs = performance.now();
  const elapsedMs = (): number => performance.now() - startMs;
  for (const atMs of arrivalsOf(phases, random)) {
    const leftMs = atMs - elapsedMs();
    if (leftMs > 0) await sleep(leftMs);
    const outcome: Outcome = { atMs, tookMs: 0, code: 'unanswered' };
    const end = (code: string): void => {
      outcome.tookMs = elapsedMs() - atMs;
      outcome.code = code === 'ok' && outcome.tookMs > row.timeoutMs ? 'late' : code;
    };
    const method = methods[random.nextUint32() % methods.length] ?? '';
    const call = client.call(method, outcomes.push(outcome) - 1);
    calls.push(
      call.then(
        () => end('ok'),
        (error: unknown) => end(client.codeOf(error)),
      ),
    );
  }
  await Promise.race([Promise.all(calls), sleep(row.timeoutMs + 500)]);
  return outcomes;
}
