import { readFileSync } from 'node:fs';
import { expect, test } from 'vitest';
import { variantRows } from './sa2c-variants.ts';

test("the manual has the figures that npm run sara-overload prints for SA2C's variants", () => {
  const page = readFileSync(new URL('../../../docs/tools/sara.md', import.meta.url), 'utf8');
  const [table = ''] = /^\| Variant of SA2C.*?(?=\n\n)/ms.exec(page) ?? [];
  const rows = table.split('\n').slice(2);
  expect(rows.map((row) => row.split(/ *\| */).slice(1, -1))).toEqual(variantRows(10));
});
