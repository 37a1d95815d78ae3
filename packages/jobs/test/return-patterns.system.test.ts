import { execFileSync } from 'node:child_process';
import { mkdirSync, mkdtempSync, rmSync, symlinkSync, writeFileSync } from 'node:fs';
import { tmpdir } from 'node:os';
import { dirname, join } from 'node:path';
import { afterAll, expect, test } from 'vitest';
import { planJob } from '../src/engine/plan-jobs.ts';
import { matchesAround, returnedPaths } from '../src/return-patterns.ts';

const root = mkdtempSync(join(tmpdir(), 'rserpool-patterns-'));
afterAll(() => rmSync(root, { recursive: true }));
const oddNames = [
  '!a',
  '"a"',
  '(a|b)',
  '+(a)',
  '@(a)',
  '[a]',
  '\\\\a',
  '^a$',
  'a+',
  '{a,b}',
  '{1..2}',
  '\n',
  '😀',
];
const files = [
  ...['.a.png', '[1]-x', '1-x', 'a*', 'a.png', 'a1.png', 'ab.png', 'apng', 'out2/b/c'],
  ...['out/.a.png', 'out/.b/a.png', 'out/a.png', 'out/b/a.png', 'out/b/c/d/a.png', 'out/b/c/e.txt'],
];
for (const path of [...files, ...oddNames.map((name) => `.odd/${name}.txt`), '.odd/a.txt']) {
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
  '[!a]*.png',
  'out/**/*.png',
  '**/a.png',
  '**/c/**/*.*',
  'out/**/**/.*.png',
  'out/**/*',
  'o**/*.png',
];
test.each(globs)('%s matches what it matches in bash', (glob) => {
  const script = `shopt -s nullglob globstar; for each in ${glob}; do echo "$each"; done | sort -u`;
  const inBash = execFileSync('bash', ['--norc', '-c', script], {
    cwd: root,
    env: { LC_ALL: 'C', PATH: process.env['PATH'] },
  });
  const job = jobWith(glob);
  expect(job.found).toEqual(inBash.toString().split('\n').slice(0, -1));
  // The user of the pool comes to the same result from the names alone.
  expect([...new Set(files.flatMap(matchesAround(job)))].sort()).toEqual(job.found);
});

test('a file with the very name comes first', () => {
  expect(jobWith('a*').found).toEqual(['a*']);
});

test('values are never patterns', () => {
  expect(jobWith('{}-*', '[1]').found).toEqual(['[1]-x']);
  expect(jobWith('{}.png', '*')).toMatchObject({ found: [] });
  expect(jobWith('{}.png', '*').patterns).toBeUndefined();
});

test.each(oddNames)('%j in a value matches only itself', (name) => {
  expect(jobWith('.odd/{}.t*', name).found).toEqual([`.odd/${name}.txt`]);
});

test.each(['!a', '"a"', '(a|b)', '+(a)', '@(a)', '^a$', 'a+', '{a,b}'])(
  '%s in a pattern is no syntax',
  (name) => {
    expect(jobWith(`.odd/${name}.t*`).found).toEqual([`.odd/${name}.txt`]);
  },
);

test('? matches any one character', () => {
  expect(jobWith('.odd/?.txt').found).toEqual(['.odd/\n.txt', '.odd/a.txt', '.odd/😀.txt']);
});

test('** at the end returns whole folders', () => {
  expect(jobWith('out/**').found).toEqual(['out/a.png', 'out/b']);
});

test('** looks into a linked folder, but not below it', () => {
  mkdirSync(join(root, '.links'));
  symlinkSync('../out/b', join(root, '.links/b'));
  symlinkSync('.', join(root, '.links/circle'));
  symlinkSync('nowhere', join(root, '.links/dangling.png'));
  expect(jobWith('.links/**/*.png').found).toEqual(['.links/b/a.png']);
});
