import { expect } from 'vitest';
import { labelOf, outputOf, recordOf } from './programs.ts';
import type { Program } from './programs.ts';

/** Runs a program on this tree, with and without the switch, and compares its output with its record. */
export async function expectRecordedResults(program: Program): Promise<void> {
  const record = recordOf(program);
  const outputs = new Set(Object.values(record).map((lines) => lines.join('\n')));
  expect(outputs.size, 'the program must show a change').toBeGreaterThan(1);
  for (const { today, released, isCorrected } of program.comparisons) {
    const [now, then] = [labelOf(today), labelOf(released)];
    if (isCorrected) expect(record[now], `the program claims to correct ${then}`).not.toEqual(record[then]);
    expect(await outputOf(program, today), now).toEqual(record[isCorrected ? now : then]);
  }
}
