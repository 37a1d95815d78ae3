import { readFileSync } from 'node:fs';
import { expect, test } from 'vitest';
import { rootEntryFields } from '../../../scripts/npm-packages/entry-fields.ts';

test('the repository, which an install from git gets, has the entry points that `npm run root-entries` writes', () => {
  const manifest = JSON.parse(
    readFileSync(new URL('../../../package.json', import.meta.url), 'utf8'),
  ) as object;
  // As text, because the order of conditions matters.
  expect(JSON.stringify(manifest, null, 2)).toBe(
    JSON.stringify({ ...manifest, ...rootEntryFields() }, null, 2),
  );
});
