// Tables of the manual that repeat the code.
import { readFileSync } from 'node:fs';
import { defaultRegistrarLimits } from '@rserpool/core';
import { ErrorCode } from 'rserpool';
import { expect, test } from 'vitest';

const page = (name: string): string => readFileSync(new URL(`../../docs/${name}`, import.meta.url), 'utf8');

test('limits.md has the defaults of the code', () => {
  const limits = page('reference/limits.md').matchAll(/(\d[\d,]*)\s[a-z\s-]+\(`(\w+)`\)/g);
  const stated = [...limits].map(
    ([, value = '', name = '']) => [name, Number(value.replaceAll(',', ''))] as const,
  );
  expect(stated).toHaveLength(6);
  expect(defaultRegistrarLimits).toMatchObject(Object.fromEntries(stated));
});

test.each(Object.values(ErrorCode))('errors.md explains the code %s', (code) => {
  expect(page('reference/errors.md')).toContain(`| \`${code}\``);
});
