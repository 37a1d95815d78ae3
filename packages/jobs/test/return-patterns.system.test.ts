import { execFileSync } from 'node:child_process';
import { mkdirSync, mkdtempSync, rmSync, writeFileSync } from 'node:fs';
import { tmpdir } from 'node:os';
import { dirname, join } from 'node:path';
import { afterAll, expect, test } from 'vitest';
import { planJob } from '../src/engine/plan-jobs.ts';
import { matchesAround, returnedPaths } from '../src/return-patterns.ts';

const root = mkdtempSync(join(tmpdir(), 'rserpool-patterns-'));
afterAll(() => rmSync(root, { recursive: true }));
const files = ['.a.png', '[1]-x', '1-x', 'a*', 'a.png', 'a1.png', 'ab.png', 'apng', 'out/a.png', 'out2/b/c'];
for (const path of files) {
  mkdirSync(dirname(join(root, path)), { recursive: true });
  writeFileSync(join(root, path), '');
}

function jobWith(name: string, value = '') {
  const job = planJob(
    { command: 'true', inputs: [], returns: [name] },
    { seq: 1, values: [value], names: [] },
  );
  return { ...job, found: returnedPaths(root, job, job.returns[0] ?? '') };
}

const globs = [
  '*.png',
  'a?.png',
  'a[0-9].png',
  'a[!0-9].png',
  'a[9-0]*',
  '.*.png',
  '*/*',
  'out*',
  'o*/b',
  'x*',
];
test.each(globs)('%s matches what it matches in bash', (glob) => {
  const script = `shopt -s nullglob; for each in ${glob}; do echo "$each"; done`;
  const inBash = execFileSync('bash', ['--norc', '-c', script], { cwd: root, env: { LC_ALL: 'C' } });
  const job = jobWith(glob);
  expect(job.found).toEqual(inBash.toString().split('\n').slice(0, -1));
  // The user of the pool comes to the same result from the names alone.
  expect([...new Set(files.flatMap(matchesAround(job)))]).toEqual(job.found);
});

test('a file with the very name comes first', () => {
  expect(jobWith('a*').found).toEqual(['a*']);
});

test('values are never patterns', () => {
  expect(jobWith('{}-*', '[1]').found).toEqual(['[1]-x']);
  expect(jobWith('{}.png', '*')).toMatchObject({ found: [] });
  expect(jobWith('{}.png', '*').patterns).toBeUndefined();
});
