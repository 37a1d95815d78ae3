import { RandomStream } from '../../../packages/virtual-network/src/world/random-stream.ts';

/** Seeded choices. */
export class Draw extends RandomStream {
  /** Both ends are possible. */
  integer(min: number, max: number): number {
    return Math.floor(this.nextBetween(min, max + 1));
  }

  chance(probability: number): boolean {
    return this.nextBetween(0, 1) < probability;
  }

  /** From 1 to `max`. Each order of magnitude is as likely as any other, and every fourth draw is `max` itself. */
  magnitude(max: number): number {
    return this.chance(0.25) ? max : Math.floor((max + 1) ** this.nextBetween(0, 1));
  }

  oneOf<T>(items: readonly T[]): T {
    const item = items[this.integer(0, items.length - 1)];
    if (item === undefined) throw new RangeError('expected something to choose from');
    return item;
  }

  shuffled<T>(items: readonly T[]): T[] {
    const left = [...items];
    return items.flatMap(() => left.splice(this.integer(0, left.length - 1), 1));
  }
}
