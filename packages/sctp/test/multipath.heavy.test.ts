import { describe, expect, test } from 'vitest';
import { transfer } from './support/shaped-lines.ts';

const line = { mbitPerSecond: 4, delayMs: 10 };
const cut = { ...line, cutAtMs: 1_500 };
const brief = { warmUpMs: 1_000, measuredMs: 2_000, messageBytes: 8_000 };

describe('two equal paths of 4 Mbit/s', () => {
  test.each([
    ['off', 3.5, 4],
    ['lia', 7.3, 8],
    ['cmt', 7.3, 8],
    ['rp1', 5.5, 8],
    ['rp2', 5.5, 8],
  ] as const)('%s carries %d to %d', (mode, least, most) => {
    const { flow } = transfer({ ...brief, lines: [line, line] }, mode);
    expect(flow.mbitPerSecond).toBeGreaterThan(least);
    expect(flow.mbitPerSecond).toBeLessThan(most);
  });

  test('an unknown mode is refused', () => {
    expect(() => transfer({ lines: [line] }, 'on' as 'off')).toThrow(
      'multipath: expected one of off, lia, cmt, rp1, rp2, got on',
    );
  });
});

describe.each(['off', 'lia'] as const)('multipath %s', (mode) => {
  test('a dead path pauses a transfer for one timeout, and is used again when it works', () => {
    const { flow } = transfer({ ...brief, lines: [cut, line], measuredMs: 10_000, everyMs: 30 }, mode);
    expect(flow.pauseMs).toBeLessThan(350);
    expect(flow.association.status().paths[0]).toMatchObject({ state: 'active', isPotentiallyFailed: false });
  });

  test('a request and its reply wait for one timeout together', () => {
    const lines = [
      { ...line, cutAtMs: 6_000 },
      { ...line, delayMs: 12 },
    ];
    const { delayMs } = transfer({ lines, everyMs: 500, messageBytes: 200, isEchoed: true }, mode).flow;
    expect(delayMs).toBeGreaterThan(200);
    expect(delayMs).toBeLessThan(350);
  });

  test('a backup path carries data only when the other one is dead', () => {
    const backup = { ...line, delayMs: 1, isBackup: true };
    expect(
      transfer({ ...brief, lines: [line, backup] }, mode).flow.association.status().paths[1]?.sentBytes,
    ).toBe(0);
    expect(transfer({ ...brief, lines: [cut, backup] }, mode).flow.pauseMs).toBeLessThan(350);
  });
});

test('a far path does not delay short messages', () => {
  const scenario = { everyMs: 1_000, messageBytes: 30_000 };
  const alone = transfer({ ...scenario, lines: [line] }, 'off').flow.delayMs;
  expect(
    transfer({ ...scenario, lines: [{ ...line, delayMs: 100 }, line] }, 'lia').flow.delayMs,
  ).toBeLessThan(1.05 * alone);
});
