import { mkdtempSync, readFileSync, rmSync } from 'node:fs';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { fileURLToPath } from 'node:url';
import { gzipSync } from 'node:zlib';
import { expect, onTestFinished, test } from 'vitest';
import { bundleBrowser } from '../../../scripts/npm-packages/bundles.ts';

test('the browser entry imports nothing, and has less than 22 kB with gzip', async () => {
  const folder = mkdtempSync(join(tmpdir(), 'rserpool-browser-'));
  onTestFinished(() => rmSync(folder, { recursive: true }));
  const source = fileURLToPath(new URL('../../../packages/rpc/src/browser.ts', import.meta.url));
  await bundleBrowser('rpc-browser', source, folder);
  const bundle = readFileSync(join(folder, 'rpc-browser.js'), 'utf8');
  expect(bundle).toMatch(/\bas connect\b/);
  expect(bundle).not.toMatch(/\b(import|require|process)\b/);
  expect(gzipSync(bundle).length).toBeLessThan(22_000); // the limit only catches an accidental import
});
