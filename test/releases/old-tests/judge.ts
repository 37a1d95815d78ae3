// Holds the results of old tests against what is expected of them.
import type { Release } from '@rserpool/testkit/releases';

export interface TestFile {
  readonly release: Release;
  /** `cli/run` stands for packages/cli/test/run.test.ts. */
  readonly path: string;
  /** At least this many of its tests must run. */
  readonly testCount: number;
}

export interface AcceptedFailure {
  /** As {@link nameOf} writes it. */
  readonly file: string;
  /** The test's name, after those of its groups. */
  readonly test: string;
  /** A part of the error, so that the entry excuses no other failure of the test. */
  readonly error: string;
  readonly kind: 'corrected wrong result' | 'closed hole' | 'test of internals';
  readonly reason: string;
}

export interface FileResult {
  /** Those that ran. A test without errors has passed. */
  readonly tests: readonly { readonly name: string; readonly errors: readonly string[] }[];
  /** From outside the tests: loading, hooks, and exceptions that nobody caught. */
  readonly errors: readonly string[];
}

export function nameOf({ release, path }: TestFile): string {
  return `${release} ${path}`;
}

/** @returns nothing if exactly the accepted tests have failed, each in its accepted way */
export function problemsOf(
  file: TestFile,
  { tests, errors }: FileResult,
  acceptedFailures: readonly AcceptedFailure[],
): string[] {
  const accepted = acceptedFailures.filter((entry) => entry.file === nameOf(file));
  const problems = [...errors];
  if (tests.length < file.testCount)
    problems.push(`expected ${file.testCount} tests to run, got ${tests.length}`);
  for (const test of tests) {
    const entry = accepted.find((one) => one.test === test.name);
    if (entry !== undefined && test.errors.length === 0)
      problems.push(`'${test.name}' passes: remove it from the accepted failures`);
    for (const error of test.errors)
      if (entry === undefined || !error.includes(entry.error)) problems.push(`'${test.name}': ${error}`);
  }
  for (const { test } of accepted)
    if (!tests.some(({ name }) => name === test))
      problems.push(`'${test}' is an accepted failure, but did not run`);
  return problems.map((problem) => `${nameOf(file)}: ${problem}`);
}

/** Entries that no result will ever be held against. */
export function strayEntries(
  acceptedFailures: readonly AcceptedFailure[],
  files: readonly TestFile[],
): string[] {
  return acceptedFailures
    .filter(({ file }) => !files.map(nameOf).includes(file))
    .map(({ file, test }) => `${file}: '${test}' is an accepted failure, but its file is not chosen`);
}
