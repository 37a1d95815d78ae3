import { recentReleases } from '@rserpool/testkit/releases';
import { expect, test } from 'vitest';
import { verifyCachedOutput } from '../cached-output.ts';
import { current } from '../project.ts';
import { correctionProblems } from './correction-rules.ts';
import { labelOf, lastRelease, needsSecondProgram, outputOf, recordOf, secondProgramOf } from './programs.ts';
import type { Program } from './programs.ts';
import { isAsReleased, textsOf, verifyReleasedOutput } from './verified-records.ts';

/** The gate has the quick programs of the last two releases, and those that are new or edited. The long checks have the others. */
export async function runsInGate(program: Program): Promise<boolean> {
  return !program.isSlow && (recentReleases.includes(program.release) || !(await isAsReleased(program)));
}

/** Declares the tests of a program, and of its second program. */
export function testResults(program: Program): void {
  const name = `${program.release}/${program.name}`;
  test.concurrent(name, () => expectRecordedResults(program));
  if (needsSecondProgram(program))
    test.concurrent(`the second program of ${name}`, () => expectRightUseUnchanged(program));
}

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
 * No record in the repository stands in for a release's output, since a change could edit that too.
 */
export async function expectRightUseUnchanged(program: Program, tree = current): Promise<void> {
  const problems = correctionProblems(program);
  expect(problems, problems.join()).toEqual([]);
  const second = secondProgramOf(program);
  const baselines = new Set([program.release]);
  if (!(await isAsReleased(program))) baselines.add(lastRelease);
  const output = await outputOf(second, {}, tree);
  expect(output.join('').trim(), `${second.file} must print its results`).not.toBe('');
  for (const release of baselines) {
    const advice = `${second.file} has another result than on ${labelOf({ release })}. Make the change an option or a new name`;
    await verifyCachedOutput(
      [release, second.file, textsOf(program)],
      () => outputOf(second, { release }),
      (released) => expect(output, advice).toEqual(released),
    );
  }
}
