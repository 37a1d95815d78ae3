import { expect } from 'vitest';
import { current } from '../project.ts';
import { correctionProblems } from './correction-rules.ts';
import { labelOf, lastRelease, outputOf, recordOf, secondProgramOf } from './programs.ts';
import type { Program } from './programs.ts';
import { isAsReleased, verifyReleasedOutput } from './verified-records.ts';

/**
 * Runs a program on this tree, with and without the switch, and compares its output with its record. Only a program written for the last
 * release may differ from that release. So any other that is new or edited, or whose record is, also runs on that release.
 */
export async function expectRecordedResults(program: Program, tree = current): Promise<void> {
  const record = recordOf(program);
  const outputs = new Set(Object.values(record).map((lines) => lines.join('\n')));
  expect(outputs.size, 'the program must show a change').toBeGreaterThan(1);
  const needsLastRelease = program.release !== lastRelease && !(await isAsReleased(program));
  for (const { today, released, isCorrected } of program.comparisons) {
    const [now, then] = [labelOf(today), labelOf(released)];
    if (isCorrected) expect(record[now], `the program claims to correct ${then}`).not.toEqual(record[then]);
    const output = await outputOf(program, today, tree);
    expect(output, now).toEqual(record[isCorrected ? now : then]);
    if (needsLastRelease)
      await verifyReleasedOutput(program, { ...today, release: lastRelease }, (lines) =>
        expect(output, 'an old program must print what the last release prints').toEqual(lines),
      );
  }
}

/**
 * Runs a correction's second program on the corrected release and on this tree. One that is new or edited also runs on the last release.
 * No record or cache stands in for any run.
 */
export async function expectRightUseUnchanged(program: Program, tree = current): Promise<void> {
  const problems = correctionProblems(program);
  expect(problems, problems.join()).toEqual([]);
  const second = secondProgramOf(program);
  const baselines = new Set([program.release]);
  if (!(await isAsReleased(program))) baselines.add(lastRelease);
  const output = await outputOf(second, {}, tree);
  for (const release of baselines) {
    const released = await outputOf(second, { release });
    expect(released.join('').trim(), `${second.file} must print its results`).not.toBe('');
    const advice = `${second.file} has another result than on ${labelOf({ release })}. Make the change an option or a new name`;
    expect(output, advice).toEqual(released);
  }
}
