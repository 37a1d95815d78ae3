import { describe, expect, test } from 'vitest';
import { vanishing } from '../src/experiments/vanishing-elements.ts';
import { simulate } from '../src/index.ts';
import type { Scenario } from '../src/index.ts';

// Means of RSPSIM, the simulator of the papers, with half of their 95 % confidence intervals.
describe('the simulator of the papers gives the same', () => {
  const three: Partial<Scenario> = {
    policy: 'least-used-dpf',
    calculationsPerRequest: 1e6,
    elements: [10, 10, 10],
    users: [30, 30, 30],
    measuredMs: 900_000,
  };
  test.each<[what: string, scenario: Partial<Scenario>, speed: number, halfWidth: number]>([
    ['three distant LANs, load only', { ...three, wanDelayMs: 375 }, 0.3358, 0.007],
    [
      'three distant LANs, load and distance',
      { ...three, wanDelayMs: 375, loadPerDistanceMs: 1e-5 },
      0.727,
      0.005,
    ],
    ['elements that leave gracefully, far away', { lanDelayMs: 50, meanUptimeMs: 10_000 }, 0.699, 0.02],
    ['elements that vanish', { ...vanishing, targetUtilization: 0.4 }, 0.832, 0.01],
    [
      'rare element keep-alives',
      {
        ...{ ...vanishing, targetUtilization: 0.25, calculationsPerRequest: 1e6, meanUptimeMs: 10_000 },
        ...{ elementKeepAliveMs: 10_000, reportsUntilRemoval: Infinity },
      },
      0.459,
      0.005,
    ],
    ['rare session keep-alives', { ...vanishing, sessionKeepAliveMs: 10_000 }, 0.661, 0.019],
  ])('%s', (_what, scenario, speed, halfWidth) => {
    expect(Math.abs(simulate(scenario, 1).handlingSpeed - speed)).toBeLessThan(halfWidth + 0.02);
  });
});
