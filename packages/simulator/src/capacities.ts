import type { RandomStream } from '@rserpool/virtual-network';

/** How fast the elements of a LAN are, relative to each other. Together they are as fast as if all were equal. */
export type Capacities =
  | { readonly kind: 'equal' }
  /** The first `count` are `ratio` times as fast as the others. */
  | { readonly kind: 'fast-servers'; readonly count: number; readonly ratio: number }
  /** Each is faster than the one before by the same amount, and the last is `ratio` times as fast as the first. */
  | { readonly kind: 'linear'; readonly ratio: number }
  /** Drawn from a range whose upper end is `ratio` times its lower one. */
  | { readonly kind: 'uniform'; readonly ratio: number }
  /** Drawn from a normal distribution; `deviation` is relative to its mean. Values below a tenth of the mean are drawn again. */
  | { readonly kind: 'normal'; readonly deviation: number };

/** @returns for each element its speed, where 1 is the mean */
export function drawCapacities(capacities: Capacities, elements: number, random: RandomStream): number[] {
  const values = Array.from({ length: elements }, (_, index) =>
    capacityOf(capacities, index, elements, random),
  );
  const total = values.reduce((sum, value) => sum + value, 0);
  return values.map((value) => (value * elements) / total);
}

function capacityOf(capacities: Capacities, index: number, elements: number, random: RandomStream): number {
  switch (capacities.kind) {
    case 'equal':
      return 1;
    case 'fast-servers':
      return index < capacities.count ? capacities.ratio : 1;
    case 'linear':
      return 1 + ((capacities.ratio - 1) * index) / Math.max(1, elements - 1);
    case 'uniform':
      return random.nextBetween(1, capacities.ratio);
    case 'normal':
      for (;;) {
        const value = 1 + capacities.deviation * nextNormal(random);
        if (value >= 0.1) return value;
      }
  }
}

/** By Box and Muller. */
function nextNormal(random: RandomStream): number {
  return Math.sqrt(2 * random.nextExponential(1)) * Math.cos(random.nextBetween(0, 2 * Math.PI));
}
