import { mkdtempSync, readFileSync, rmSync } from 'node:fs';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { fileURLToPath } from 'node:url';
import { gzipSync } from 'node:zlib';
import { expect, onTestFinished, test } from 'vitest';
import { bundleBrowser } from '../../scripts/npm-packages/bundles.ts';

test('the browser entries import nothing but each other, and together have less than 20 kB with gzip', async () => {
  const folder = mkdtempSync(join(tmpdir(), 'rserpool-browser-'));
  onTestFinished(() => rmSync(folder, { recursive: true }));
  const bundle = async (name: string, source: string): Promise<string> => {
    await bundleBrowser(
      name,
      fileURLToPath(new URL(`../../packages/rserpool/src/${source}`, import.meta.url)),
      folder,
    );
    return readFileSync(join(folder, `${name}.js`), 'utf8');
  };
  const [released, rpc] = [
    await bundle('browser', 'browser.ts'),
    await bundle('rpc-browser', 'rpc/browser.ts'),
  ];
  const imports = /\b(import|require|process)\b/;
  expect(released).toMatch(/\bas connect\b/);
  expect(released).not.toMatch(imports);
  expect(rpc).toMatch(/\bas connect\b/);
  expect(rpc.replaceAll(/\bimport\{[^}]*\}from"\.\/browser\.js"/g, '')).not.toMatch(imports);
  expect(gzipSync(released).length + gzipSync(rpc).length).toBeLessThan(20_000); // the limit only catches an accidental import
});
