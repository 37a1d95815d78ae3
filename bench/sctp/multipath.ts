import type { MultipathMode } from '@rserpool/sctp';
import { transfer } from '../../packages/sctp/test/support/shaped-lines.ts';
import type { Line, Scenario } from '../../packages/sctp/test/support/shaped-lines.ts';
import { median } from '../measures.ts';
import { report, reportFigure, round } from './report.ts';

const usual: Line = { mbitPerSecond: 20, delayMs: 10 };
const far: Line = { mbitPerSecond: 20, delayMs: 100 };
const cut: Line = { ...usual, cutAtMs: 6_000 };

/** Medians over seeds, in virtual time: the same on every machine. */
export class Medians {
  readonly #seeds: number;
  readonly #alone = new Map<string, number>();

  constructor(seeds: number) {
    this.#seeds = seeds;
  }

  of(what: 'mbitPerSecond' | 'pauseMs' | 'delayMs', scenario: Scenario, mode: MultipathMode = 'lia'): number {
    return this.#median((seed) => transfer(scenario, mode, seed).flow[what]);
  }

  /** Mbit/s of a single path. */
  alone(line: Line): number {
    const key = JSON.stringify(line);
    const rate = this.#alone.get(key) ?? this.of('mbitPerSecond', { lines: [line] }, 'off');
    this.#alone.set(key, rate);
    return rate;
  }

  sharePercent(mode: MultipathMode): number {
    const scenario = { lines: [{ mbitPerSecond: 10, delayMs: 20 }], hasRival: true, measuredMs: 60_000 };
    return this.#median((seed) => {
      const { flow, rival } = transfer(scenario, mode, seed);
      return (100 * flow.mbitPerSecond) / (flow.mbitPerSecond + (rival?.mbitPerSecond ?? 0));
    });
  }

  #median(measure: (seed: number) => number): number {
    return median(Array.from({ length: this.#seeds }, (_, index) => measure(index + 1)));
  }
}

const seeds = Number(process.env['BENCH_SEEDS'] ?? 10);

export function measureMultipath(isShort: boolean): void {
  const medians = new Medians(isShort ? 1 : seeds);
  const rate = (...lines: Line[]): number => medians.of('mbitPerSecond', { lines });
  const percentOfSum = (second: Line): number =>
    (100 * rate(usual, second)) / (medians.alone(usual) + medians.alone(second));
  reportFigure('equal paths, times one path', rate(usual, usual) / medians.alone(usual), '>= 1.95');
  if (isShort) return;
  reportFigure(
    'rates 10:1, % of the sum',
    percentOfSum({ ...usual, mbitPerSecond: 2, queueMs: 50 }),
    '>= 95',
  );
  reportFigure('delays 10 and 100 ms, % of the sum', percentOfSum(far), '>= 95');
  reportFigure(
    '100 + 10 Mbit/s, Mbit/s',
    rate({ ...usual, mbitPerSecond: 100 }, { ...far, mbitPerSecond: 10 }),
    '>= 100',
  );
  reportFigure(
    'one path, 100 Mbit/s, RTT 100 ms, Mbit/s',
    rate({ mbitPerSecond: 100, delayMs: 50 }),
    '>= 75',
  );
  for (const mode of ['lia', 'off'] as const) {
    const bulk = { lines: [cut, usual], measuredMs: 3_000 };
    const calls = {
      ...bulk,
      lines: [cut, { ...usual, delayMs: 12 }],
      everyMs: 500,
      messageBytes: 200,
      isEchoed: true,
    };
    reportFigure(`a path dies, ${mode}: pause, ms`, medians.of('pauseMs', bulk, mode), '<= 350');
    reportFigure(`a path dies, ${mode}: slowest RPC, ms`, medians.of('delayMs', calls, mode), '<= 350');
  }
  for (const [mode, target] of [
    ['lia', '<= 60'],
    ['rp1', '45 to 55'],
    ['rp2', '45 to 55'],
    ['cmt', ''],
  ] as const)
    reportFigure(`shared bottleneck, ${mode}: % beside one flow`, medians.sharePercent(mode), target);
  const lateness = [200, 5_000, 10_000, 30_000].flatMap((messageBytes) => {
    const delayOver = (...lines: Line[]): number =>
      medians.of('delayMs', { lines, everyMs: 1_000, messageBytes });
    return [15, 25, 50, 100].map((delayMs) => delayOver(usual, { ...usual, delayMs }) / delayOver(usual));
  });
  reportFigure('messages up to 30 kB: worst delay, times the best path', Math.max(...lateness), '<= 1.05');
}

/** Whether a second path ever does harm. */
export function measureGrid(): void {
  const medians = new Medians(seeds);
  const seconds = [1, 20].flatMap((mbitPerSecond) =>
    [5, 100].flatMap((delayMs) =>
      [20, 1_000].flatMap((queueMs) => [0, 0.02].map((loss) => ({ mbitPerSecond, delayMs, queueMs, loss }))),
    ),
  );
  const percents = [usual, { ...usual, loss: 0.01 }].flatMap((first) =>
    seconds.map((second) => {
      const best = Math.max(medians.alone(first), medians.alone(second));
      const percent = (100 * medians.of('mbitPerSecond', { lines: [first, second] })) / best;
      report('grid', { firstLoss: first.loss ?? 0, ...second, percentOfBest: round(percent, 1) });
      return percent;
    }),
  );
  reportFigure(
    `worst of ${percents.length} pairs of paths, % of the better one`,
    Math.min(...percents),
    '>= 97',
  );
}
