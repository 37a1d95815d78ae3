import { expect, test } from 'vitest';
import { mayRefuseLinks } from '../src/client/link-refusals.ts';

test.each([
  'gunzip big.gz; wc -l big; echo done',
  'test -e big || gunzip big.gz',
  'yes | xz -d big.xz',
  'ls | xargs /bin/bzip2',
  'gzip -c a > b; gzip -k big',
  'gzip --fast big',
  '() { unxz "$1"; }',
  'subprocess.run(["gzip", name])',
  'gzip',
])('%s may meet the refusal of a hard link', (code) => {
  expect(mayRefuseLinks(code)).toBe(true);
});

test.each([
  'zcat big.gz | wc -l',
  'align index | gzip -9 > out.gz',
  'gzip -dc big.gz | xz | wc -c',
  'gunzip -v -f big.gz',
  'xz -d < big.xz',
  'import gzip\ngzip.open("big.xz")',
])('%s does not', (code) => {
  expect(mayRefuseLinks(code)).toBe(false);
});
