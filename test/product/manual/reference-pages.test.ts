// Tables of the manual that repeat the code.
import { readFileSync } from 'node:fs';
import { defaultRegistrarLimits } from '@rserpool/pool-engine';
import { ErrorCode } from 'rserpool';
import { expect, test } from 'vitest';
import { poisonRows } from '../../../packages/testkit/src/failure-table/poison-table.ts';

const page = (name: string): string =>
  readFileSync(new URL(`../../../docs/${name}`, import.meta.url), 'utf8');

test('limits.md has the defaults of the code', () => {
  const limits = page('reference/limits.md').matchAll(/(\d[\d,]*)\s[a-z\s-]+\(`(\w+)`\)/g);
  const stated = [...limits].map(
    ([, value = '', name = '']) => [name, Number(value.replaceAll(',', ''))] as const,
  );
  expect(stated).toHaveLength(6);
  expect(defaultRegistrarLimits).toMatchObject(Object.fromEntries(stated));
});

test('limits.md has the servers that a request costs in the failure table', () => {
  const section =
    /^## A request that kills its server$[^]*?^## /m.exec(page('reference/limits.md'))?.[0] ?? '';
  const rows = [...section.matchAll(/^\| (.+?) +\| (\d+|no limit) +\|/gm)];
  const stated = rows.map(
    ([, client, servers]) => [client, servers === 'no limit' ? Infinity : Number(servers)] as const,
  );
  const tested = new Map<string, number>();
  for (const { client, cost } of poisonRows)
    tested.set(client.manualRow, Math.max(tested.get(client.manualRow) ?? 0, cost.most));
  expect(new Map(stated)).toEqual(tested);
});

test.each(Object.values(ErrorCode))('errors.md explains the code %s', (code) => {
  expect(page('reference/errors.md')).toContain(`| \`${code}\``);
});
