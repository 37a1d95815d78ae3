// The expected values are worked out from the equations of the paper's section III.B, as the comments show.
import { describe, expect, test } from 'vitest';
import { AdmissionControl } from '../src/admission/admission-control.ts';
import { Sa2c } from '../src/admission/sa2c.ts';

const thresholds = { first: 0.5, second: 0.7, third: 0.8 };

/** A result after each of these loads of a single server. */
function resultsOf(control: Sa2c, result: 'dropped' | 'intervalMs', loads: readonly number[]): number[] {
  return loads.map((load) => {
    control.observe([load]);
    return Number(control[result].toFixed(6));
  });
}

describe('equation 1', () => {
  // With these thresholds, the probability of a refusal equals the cluster's load.
  const identity = { first: 0, second: 1, third: 1 };

  test.each([
    [1, [0.2, 0.6, 1], 0.6],
    [0.25, [0.2, 0.6, 1], 0.23], // the variance is 0.32 / 3, so 0.25 × 0.6 + 0.75 × 0.32 / 3
    [0.5, [0.4, 0.8], 0.32], // 0.5 × 0.6 + 0.5 × 0.04
    [0, [0, 1], 0.25],
    [0.8, [1, 1], 0.8], // full servers seem to have room
    [0.5, [], 0],
  ])('with α = %d, the loads %j count as %d', (alpha, loads, expected) => {
    const control = new Sa2c('corrected', { thresholds: identity, alpha });
    control.observe(loads);
    expect(control.refused).toBeCloseTo(expected, 10);
  });

  test("α does not scale the dispatcher's own load", () => {
    const control = new Sa2c('corrected', { thresholds: identity, alpha: 0.5 });
    control.observe([0.4, 0.8], 0.5);
    expect(control.refused).toBe(0.5);
  });
});

describe('equation 2, for packets of established calls', () => {
  // Above T3 = 0.8, p = max(g, 1 − g) with g = (load − 0.8) / 0.2.
  test.each([
    [0.6, 0],
    [0.8, 0],
    [0.82, 0.9],
    [0.9, 0.5],
    [0.95, 0.75],
    [1, 1],
  ])('a load of %d drops %d of them', (load, expected) => {
    for (const reading of ['corrected', 'printed'] as const) {
      const control = new Sa2c(reading, { thresholds, dropsPackets: true });
      expect(resultsOf(control, 'dropped', [load])).toEqual([expected]);
    }
  });

  test('as printed, it follows the third threshold of equation 4', () => {
    // A load of 0.55 moves T3 to 0.8 × 0.25 = 0.2. Then 0.8 gives g = 0.6 / 0.8. At T1 nothing is dropped, and below it T3 is reset.
    const control = new Sa2c('printed', { thresholds, dropsPackets: true });
    expect(resultsOf(control, 'dropped', [0.55, 0.8, 0.5, 0.4, 0.8])).toEqual([0, 0.75, 0, 0, 0]);
  });
});

describe('equation 3', () => {
  test('the interval shrinks by 1 − p down to its minimum, and is reset below the first threshold', () => {
    // p = (load − 0.5) / 0.2: 0.25, 0.5, 0, 0.5, 0.75 and 1.
    const loads = [0.55, 0.6, 0.5, 0.6, 0.65, 0.7, 0.4];
    const control = new Sa2c('corrected', { thresholds, minIntervalMs: 10 });
    expect(resultsOf(control, 'intervalMs', loads)).toEqual([750, 375, 375, 187.5, 46.875, 10, 1_000]);
  });

  test('as printed, it uses the printed probability', () => {
    // p = 1 − 0.05 / 0.2
    const control = new Sa2c('printed', { thresholds, minIntervalMs: 10 });
    expect(resultsOf(control, 'intervalMs', [0.55])).toEqual([250]);
  });
});

test.each(['sa2c', 'sa2c-as-printed', 'sa2c-forecast'] as const)(
  '%s alone uses the mean load, drops no packet, and decides once a second',
  (admission) => {
    const control = new AdmissionControl({ randomUint32: () => 0 }, { admission });
    control.observe([{ elementId: 1, talking: 0, load: 1 }]);
    expect(control.sa2c).toMatchObject({ refused: 1, dropped: 0, intervalMs: 1_000 });
  },
);

test.each([{ alpha: -0.1 }, { alpha: 1.1 }, { alpha: NaN }, { minIntervalMs: 0 }, { minIntervalMs: 1_001 }])(
  '%o is rejected',
  (parameters) => {
    expect(() => new Sa2c('corrected', parameters)).toThrow(RangeError);
  },
);
