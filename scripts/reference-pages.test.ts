// Tables of the manual that repeat the code.
import { readFileSync } from 'node:fs';
import { defaultRegistrarLimits, defaultTimers } from '@rserpool/core';
import { defaultTransportTiming } from '@rserpool/transport';
import { ErrorCode } from 'rserpool';
import { expect, test } from 'vitest';

const page = (name: string): string => readFileSync(new URL(`../docs/${name}`, import.meta.url), 'utf8');

test('limits.md has the defaults of the code', () => {
  const rows = [...page('limits.md').matchAll(/^\| `(\w+)` +\| +([\d,]+) \|/gm)];
  const stated = rows.map(([, name = '', value = '']) => [name, Number(value.replaceAll(',', ''))] as const);
  expect(stated.length).toBeGreaterThan(20);
  const defaults = { ...defaultRegistrarLimits, ...defaultTimers, ...defaultTransportTiming };
  expect(defaults).toMatchObject(Object.fromEntries(stated));
});

test.each(Object.values(ErrorCode))('troubleshooting.md explains the code %s', (code) => {
  expect(page('troubleshooting.md')).toContain(`| \`${code}\``);
});
