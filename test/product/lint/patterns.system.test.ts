// After a move, a pattern that names the old path matches nothing, and its rule or its tests are left out without an error.
import { execFileSync } from 'node:child_process';
import { readFileSync } from 'node:fs';
import { join } from 'node:path';
import { expect, test } from 'vitest';

const root = join(import.meta.dirname, '../../..');

/** Bash expands the braces first, so each alternative must match by itself. */
function unmatched(patterns: readonly string[]): string {
  const script = `for path in ${patterns.join(' ')}; do [ -e "$path" ] || echo "$path"; done`;
  return execFileSync('bash', ['-O', 'globstar', '-c', script], { cwd: root, encoding: 'utf8' });
}

test.each(['.oxlintrc.json', 'vitest.config.ts', '.ci/layers'])('each path in %s matches a file', (file) => {
  const text = readFileSync(join(root, file), 'utf8');
  const patterns = text.match(/(?<=['" ])(packages|test)\/[\w{},*./-]*[\w}*]/g) ?? [];
  expect(patterns).not.toEqual([]);
  expect(unmatched(patterns)).toBe('');
});

test('one stale alternative is found', () => {
  expect(unmatched(['packages/{wire,nowhere}/src/**'])).toBe('packages/nowhere/src/**\n');
});
