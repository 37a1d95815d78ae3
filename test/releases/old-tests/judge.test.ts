import { expect, test } from 'vitest';
import { problemsOf, strayEntries } from './judge.ts';
import type { AcceptedFailure, FileResult, TestFile } from './judge.ts';

const file: TestFile = { release: '6cb51ea1', path: 'cli/run', testCount: 2 };
const entry: AcceptedFailure = {
  file: '6cb51ea1 cli/run',
  test: 'listed',
  error: 'is not a function',
  kind: 'test of internals',
  reason: 'It calls a renamed method.',
};
const passed = { name: 'other', errors: [] };
const listed = { name: 'listed', errors: ['guard.check is not a function'] };

test('a file is as expected if only the listed tests fail', () => {
  expect(problemsOf(file, { tests: [passed, listed], errors: [] }, [entry])).toEqual([]);
});

test.each<[string, Partial<FileResult>, string]>([
  ['an unlisted failure', { tests: [{ ...passed, errors: ['got 3'] }, listed] }, "'other': got 3"],
  [
    'another failure of a listed test',
    { tests: [passed, { ...listed, errors: ['got 3'] }] },
    "'listed': got 3",
  ],
  ['a listed test that passes', { tests: [passed, { ...listed, errors: [] }] }, "'listed' passes"],
  [
    'a listed test that is gone',
    { tests: [passed, passed] },
    "'listed' is an accepted failure, but did not run",
  ],
  ['a test that did not run', { tests: [listed] }, 'expected 2 tests to run, got 1'],
  ['an error outside the tests', { errors: ['a hook threw'] }, 'a hook threw'],
])('%s is a problem', (_, result, problem) => {
  expect(problemsOf(file, { tests: [passed, listed], errors: [], ...result }, [entry])).toEqual([
    expect.stringContaining(`6cb51ea1 cli/run: ${problem}`),
  ]);
});

test('an entry excuses nothing in another release, and needs its file', () => {
  const later: TestFile = { ...file, release: '1cb8fd47' };
  expect(problemsOf(later, { tests: [passed, listed], errors: [] }, [entry])).toHaveLength(1);
  expect(strayEntries([entry], [later])).toHaveLength(1);
  expect(strayEntries([entry], [later, file])).toEqual([]);
});
