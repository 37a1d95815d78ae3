import { readFileSync } from 'node:fs';
import { fileURLToPath } from 'node:url';
import { runInNewContext } from 'node:vm';
import { build } from 'esbuild';
import { expect, test } from 'vitest';
import { parseConversation, runConversation } from '../src/index.ts';

const path = (relative: string): string => fileURLToPath(new URL(relative, import.meta.url));
const file = path('../conversations/rfc5353-3.5.1-arbitration.world');

test('bundled for a browser, a world runs as in Node, with nothing of Node in it', async () => {
  // esbuild rejects modules of Node here, with or without `node:`.
  const { outputFiles } = await build({
    entryPoints: [path('../src/index.ts')],
    conditions: ['@rserpool/source'],
    platform: 'browser',
    format: 'iife',
    globalName: 'world',
    bundle: true,
    write: false,
    logLevel: 'silent',
  });
  const lines = readFileSync(file, 'utf8').split('\n');
  const trace: unknown = runInNewContext(
    `${outputFiles[0]?.text ?? ''}; world.runConversation(world.parseConversation(lines, 'file')).trace.join('\\n')`,
    { lines, TextEncoder, TextDecoder }, // browsers have these beside the language
  );
  expect(trace).toBe(runConversation(parseConversation(lines, 'file')).trace.join('\n'));
});
