import { mkdtempSync, readFileSync, rmSync } from 'node:fs';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { fileURLToPath } from 'node:url';
import { gzipSync } from 'node:zlib';
import { expect, onTestFinished, test } from 'vitest';
import { bundleBrowser } from '../../scripts/npm-packages/bundles.ts';

test("'rserpool/browser' imports nothing, and has less than 16 kB with gzip", async () => {
  const folder = mkdtempSync(join(tmpdir(), 'rserpool-browser-'));
  onTestFinished(() => rmSync(folder, { recursive: true }));
  await bundleBrowser(
    'browser',
    fileURLToPath(new URL('../../packages/rserpool/src/browser.ts', import.meta.url)),
    folder,
  );
  const code = readFileSync(join(folder, 'browser.js'), 'utf8');
  expect(code).toMatch(/\bas connect\b/);
  expect(code).not.toMatch(/\b(import|require|process)\b/);
  expect(gzipSync(code).length).toBeLessThan(16_000); // the limit only catches an accidental import
});
