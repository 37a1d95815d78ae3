import { appendFileSync, mkdtempSync, rmSync, writeFileSync } from 'node:fs';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { expect, onTestFinished, test } from 'vitest';
import { isOriginal, listTree } from '../src/file-tree.ts';

test('a file that has grown is the original, and another with its inode number is not', async () => {
  const folder = mkdtempSync(join(tmpdir(), 'rserpool-tree-'));
  onTestFinished(() => rmSync(folder, { recursive: true }));
  writeFileSync(join(folder, 'log'), 'a');
  const { files } = await listTree(folder, ['log'], { withInodes: true });
  appendFileSync(join(folder, 'log'), 'b');
  expect(files.map((file) => isOriginal(folder, file))).toEqual([true]);
  for (const file of files) {
    expect(isOriginal(folder, { ...file, bornAtMs: undefined })).toBe(true);
    // Not every file system has times of birth.
    expect(isOriginal(folder, { ...file, bornAtMs: 1 })).toBe(file.bornAtMs === undefined);
  }
});
