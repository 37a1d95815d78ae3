import { fileURLToPath } from 'node:url';
import { readCoverage } from './coverage.ts';
import { findGaps, renderDocument } from './document.ts';
import type { CoveragePage } from './document.ts';

const root = fileURLToPath(new URL('../../', import.meta.url));

/** Prints the page, except with `--check`, and fails where a source or a test is missing. */
export function printAndCheck(page: CoveragePage): void {
  const coverage = readCoverage(root, page);
  if (!process.argv.includes('--check')) console.log(renderDocument(coverage, page));
  const problems = findGaps(coverage, page);
  for (const problem of problems) console.error(problem);
  if (problems.length > 0) process.exitCode = 1;
}
