import { mkdtempSync, readFileSync, rmSync } from 'node:fs';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { pathToFileURL } from 'node:url';
import { expect, onTestFinished, test } from 'vitest';
import { ExitCode } from '../src/exit-code.ts';
import { runHere } from './run-here.ts';

test('live --output makes the missing folders, and names a file that it cannot write', async () => {
  const folder = mkdtempSync(join(tmpdir(), 'rserpool-live-'));
  onTestFinished(() => rmSync(folder, { recursive: true }));
  const file = join(folder, 'site', 'public', 'live.html');
  expect(await runHere(['live', '--output', file])).toMatchObject({
    code: ExitCode.ok,
    stdout: pathToFileURL(file).href,
  });
  expect(readFileSync(file, 'utf8')).toContain('<title>RSerPool live');

  const { code, stderr } = await runHere(['live', '--output', folder]);
  expect(code).toBe(ExitCode.failure);
  expect(stderr).toContain(`--output: cannot write the file '${folder}'`);
});
