import type { Draw } from '@rserpool/testkit';
import type { Method } from './shape.ts';

type Times = Pick<Method, 'meanMs' | 'maxMs' | 'distribution'>;

/** Of the Pareto distribution. Below 2, its variance is infinite. */
const tailIndex = 1.5;

/** @param share from 0 to 1, without 1 */
function quantileMs({ meanMs, maxMs, distribution }: Times, share: number): number {
  const multiples = {
    constant: 1,
    exponential: -Math.log(1 - share),
    'heavy-tailed': (1 - 1 / tailIndex) / (1 - share) ** (1 / tailIndex),
  };
  return Math.min(maxMs, meanMs * multiples[distribution]);
}

export function drawWorkMs(draw: Draw, times: Times): number {
  return quantileMs(times, draw.between(0, 1));
}

/** The mean of the times after they have been cut to `maxMs`. */
export function actualMeanMs(times: Times): number {
  const count = 2_000;
  let sumMs = 0;
  for (let index = 0; index < count; index++) sumMs += quantileMs(times, (index + 0.5) / count);
  return sumMs / count;
}
