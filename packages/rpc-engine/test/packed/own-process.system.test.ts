import { execFile } from 'node:child_process';
import { mkdtempSync, rmSync } from 'node:fs';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { promisify } from 'node:util';
import { expect, onTestFinished, test } from 'vitest';
import { bundlePackingChecks } from './bundle.ts';

test('kept strings retain no result, and frozen prototypes change none', async () => {
  const folder = mkdtempSync(join(tmpdir(), 'rserpool-packing-'));
  onTestFinished(() => rmSync(folder, { recursive: true }));
  const { stdout } = await promisify(execFile)(process.execPath, [
    '--expose-gc',
    bundlePackingChecks(folder),
  ]);
  expect(stdout).toContain('checks of packed results have run');
});
