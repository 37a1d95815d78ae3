import { expect, test } from 'vitest';
import { printTable } from '../src/commands/measure.ts';
import { streamOutput } from '../src/output/output.ts';

test('the headings of measure take two lines, and stand above their numbers', () => {
  let text = '';
  const times = { leastUsedMs: 2_170, leastUsedDpfMs: 1_520, gain: 0.3 };
  const measured = { ...times, gainHalfWidth: 0.021, requests: 500, latenessMs: 1 };
  printTable(
    [{ phase: 'Normal', paper: times, simulated: times, measured }],
    streamOutput({ write: (part) => Boolean((text += part)), on: () => undefined }),
  );
  expect(text.split('\n').slice(2, 5)).toEqual([
    '        PAPER                SIMULATED            MEASURED',
    'PHASE   LU    DPF   GAIN     LU    DPF   GAIN     LU    DPF   GAIN',
    'Normal  2.17  1.52  30.0 %   2.17  1.52  30.0 %   2.17  1.52  30.0 % ± 2.1',
  ]);
});
