// The PlanetLab experiment of Dreibholz and Rathgeb, KiVS 2007.
import type { Arrival } from '@rserpool/services/calcapp';
import { RandomStream } from '@rserpool/virtual-network';

/** A chain: packets between Europe and Asia pass America. A region is known by its index. */
export const regions = ['Europe', 'America', 'Asia'] as const;
export const usersPerRegion = 15;
export const calculationsPerSecond = 1e6;
export const calculationsPerRequest = 1e6;
export const requestIntervalMs = 7_500;
export const lanDelayMs = 10;
export const wanDelayMs = 112;
export const distanceStepMs = 75;
export const loadPerDistanceMs = 1e-5;

/** Each is a pool, and has elements and users of its own. */
export const policies = ['least-used', 'least-used-dpf'] as const;
export type ComparedPolicy = (typeof policies)[number];
export type ByPolicy<Value> = Readonly<Record<ComparedPolicy, Value>>;

export function byPolicy<Value>(valueOf: (policy: ComparedPolicy) => Value): ByPolicy<Value> {
  return { 'least-used': valueOf('least-used'), 'least-used-dpf': valueOf('least-used-dpf') };
}

export interface Phase {
  readonly name: string;
  /** Of each policy, by region. */
  readonly elements: readonly number[];
  /** The mean handling times of Table 1. */
  readonly paperMs: ByPolicy<number>;
}

function phase(name: string, elements: readonly number[], leastUsedMs: number, dpfMs: number): Phase {
  return { name, elements, paperMs: { 'least-used': leastUsedMs, 'least-used-dpf': dpfMs } };
}

export const phases: readonly Phase[] = [
  phase('Normal operation I', [5, 5, 5], 2_630, 2_170),
  phase('Failure in Asia', [5, 5, 3], 2_780, 2_550),
  phase('Added backup capacity', [6, 6, 3], 2_710, 2_540),
  phase('Failure resolved', [6, 6, 5], 2_550, 2_350),
  phase('Normal operation II', [5, 5, 5], 2_470, 2_080),
];

/** When things happen, from the first request. */
export class Timetable {
  /** The part of each phase that counts. */
  readonly measuredMs: number;
  /** Before and after it. As in the paper, requests close to a change do not count. */
  readonly marginMs: number;
  /** Before the first phase: queues fill, code is compiled, and registrars measure distances. */
  readonly warmUpMs: number;

  constructor(measuredMs: number) {
    this.measuredMs = measuredMs;
    this.marginMs = Math.min(5_000, measuredMs / 4);
    this.warmUpMs = 3 * this.marginMs;
  }

  get phaseMs(): number {
    return this.measuredMs + 2 * this.marginMs;
  }

  get endMs(): number {
    return this.startMs(phases.length);
  }

  startMs(phase: number): number {
    return this.warmUpMs + phase * this.phaseMs;
  }

  /** @returns undefined for a request that does not count */
  placeOf(arrivedAtMs: number): { readonly phase: number; readonly share: number } | undefined {
    const phase = Math.floor((arrivedAtMs - this.warmUpMs) / this.phaseMs);
    const share = (arrivedAtMs - this.startMs(phase) - this.marginMs) / this.measuredMs;
    return phase >= 0 && share >= 0 && share < 1 ? { phase, share } : undefined;
  }
}

/** The requests of each user of a region. Both pools and all phases get the same, so that differences are not chance. */
export function workloadOf(region: number, timetable: Timetable, seed: number): Arrival[][] {
  const { warmUpMs, marginMs, measuredMs } = timetable;
  const users = Array.from({ length: usersPerRegion }, (): Arrival[] => []);
  const add = (name: string, fromMs: number, lengthMs: number): void => {
    const random = new RandomStream(seed, `${name} ${region}`);
    for (const calculations of sizesOf(Math.round((usersPerRegion * lengthMs) / requestIntervalMs))) {
      const user = users[Math.floor(random.nextBetween(0, usersPerRegion))];
      user?.push({ atMs: fromMs + random.nextBetween(0, lengthMs), calculations });
    }
  };
  add('warm-up', 0, warmUpMs);
  for (const phase of phases.keys()) {
    const startMs = timetable.startMs(phase);
    add('before', startMs, marginMs);
    add('measured', startMs + marginMs, measuredMs);
    add('after', startMs + marginMs + measuredMs, marginMs);
  }
  return users.map((arrivals) => arrivals.sort((one, other) => one.atMs - other.atMs));
}

/**
 * The means of `count` equally likely slices of the exponential distribution. Their sum is exactly what is expected; the
 * mean of the 600 sizes of a phase would be off by 4 % if they were drawn, and the handling time by more.
 */
function sizesOf(count: number): number[] {
  const meanAbove = (share: number): number => (share === 0 ? 0 : share * (1 - Math.log(share)));
  return Array.from(
    { length: count },
    (_, index) =>
      calculationsPerRequest * count * (meanAbove((index + 1) / count) - meanAbove(index / count)),
  );
}
