import { fileURLToPath } from 'node:url';
import { build } from 'esbuild';
import { expect, test } from 'vitest';

// docs/rpc/browser.md names Safari 15.4. Before 16.4, one such expression is a syntax error for the whole script.
test('the browser client has no regular expression with a lookbehind', async () => {
  const { outputFiles } = await build({
    entryPoints: [fileURLToPath(new URL('../../src/browser.ts', import.meta.url))],
    conditions: ['@rserpool/source'],
    platform: 'browser',
    format: 'esm',
    bundle: true,
    minifyWhitespace: true,
    write: false,
  });
  const text = outputFiles[0]?.text ?? '';
  expect(text).toContain('vnd.rserpool.call');
  expect(text.match(/\(\?<[=!].{0,60}/g)).toBeNull();
});
