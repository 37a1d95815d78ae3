import { mkdirSync, mkdtempSync, rmSync, writeFileSync } from 'node:fs';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { expect, onTestFinished, test } from 'vitest';
import { parseReport, reportText, without } from './report.ts';
import type { Entry } from './report.ts';
import { typeSurface } from './types.ts';

function surfaceOf(declarations: string): Entry[] {
  const root = mkdtempSync(join(tmpdir(), 'rserpool-surface-'));
  onTestFinished(() => rmSync(root, { recursive: true }));
  const folder = join(root, 'packages/rserpool');
  mkdirSync(folder, { recursive: true });
  const manifest = { name: 'rserpool', exports: { '.': { types: 'index.d.ts' } } };
  writeFileSync(join(folder, 'package.json'), JSON.stringify(manifest));
  writeFileSync(join(folder, 'index.d.ts'), declarations);
  return parseReport(reportText(typeSurface(root)));
}

test('the report misses what breaks a program, and nothing when the same changes are undone', () => {
  const wide = surfaceOf(`
    export class Pool { close(): void; open(name: string, options?: Options): void }
    export interface Options { port?: number; transport: 'tcp' | 'sctp' }
    export function serve(): void;`);
  const narrow = surfaceOf(`
    declare class Pool { private close; open(name: string, options: Options): void }
    export type { Pool };
    export interface Options { port: number; transport: 'sctp' }`);
  expect(reportText(without(wide, narrow)).trim().split('\n')).toEqual([
    'rserpool type Options: port? transport=tcp',
    'rserpool type Pool: close close(0) open(1)',
    'rserpool value Pool: (0)',
    'rserpool value serve: (0)',
    'rserpool values: Pool serve',
  ]);
  expect(without(narrow, wide)).toEqual([]);
});
