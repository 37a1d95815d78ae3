import { expect, test } from 'vitest';
import { transfer } from './support/shaped-lines.ts';

test('buffers grow with one long, fast path', () => {
  const lines = [{ mbitPerSecond: 100, delayMs: 50 }];
  expect(transfer({ lines, measuredMs: 2_000 }, 'off').flow.mbitPerSecond).toBeGreaterThan(90);
});

test('a slow, far path adds to a fast one', () => {
  const lines = [
    { mbitPerSecond: 100, delayMs: 10 },
    { mbitPerSecond: 10, delayMs: 100 },
  ];
  expect(transfer({ lines, measuredMs: 5_000 }, 'lia').flow.mbitPerSecond).toBeGreaterThan(100);
});

test.each([
  ['cmt', 0.63, 0.72],
  ['lia', 0.5, 0.6],
  ['rp1', 0.45, 0.55],
  ['rp2', 0.45, 0.55],
] as const)('at a shared bottleneck, %s takes %d to %d beside one flow', (mode, least, most) => {
  const { flow, rival } = transfer(
    { lines: [{ mbitPerSecond: 10, delayMs: 20 }], hasRival: true, measuredMs: 60_000 },
    mode,
  );
  const share = flow.mbitPerSecond / (flow.mbitPerSecond + (rival?.mbitPerSecond ?? 0));
  expect(share).toBeGreaterThan(least);
  expect(share).toBeLessThan(most);
});
