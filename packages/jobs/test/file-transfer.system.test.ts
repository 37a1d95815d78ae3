import { execFileSync } from 'node:child_process';
import { mkdirSync, mkdtempSync, rmSync, symlinkSync, writeFileSync } from 'node:fs';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { afterAll, beforeAll, expect, test } from 'vitest';
import { listTree } from '../src/file-tree.ts';

const root = mkdtempSync(join(tmpdir(), 'rserpool-files-'));
afterAll(() => rmSync(root, { recursive: true }));
beforeAll(() => {
  mkdirSync(join(root, 'folder/deep'), { recursive: true });
  writeFileSync(join(root, 'folder/deep/a'), 'a');
  execFileSync('mkfifo', [join(root, 'folder/pipe')]);
});

test('links count as what they lead to, and those without end or target are left out', async () => {
  const links = { file: 'deep/a', folder: 'deep', 'deep/up': '..', self: 'self', nowhere: 'missing' };
  for (const [name, target] of Object.entries(links)) symlinkSync(target, join(root, 'folder', name));
  const paths = (await listTree(root, ['folder'])).files.map(({ path }) => path);
  expect(paths).toEqual(['folder/deep/a', 'folder/file', 'folder/folder/a']);
});

test('links that multiply a folder are an error, not an endless list', async () => {
  for (let level = 0; level < 30; level++) {
    mkdirSync(join(root, `bomb/${level}`), { recursive: true });
    for (const name of ['a', 'b']) symlinkSync(`../${level + 1}`, join(root, `bomb/${level}/${name}`));
  }
  await expect(listTree(root, ['bomb/0'], { maxFiles: 1_000 })).rejects.toThrow('more than 1000 files');
});

test('only files and folders can be sent', async () => {
  await expect(listTree(root, ['folder/pipe'])).rejects.toThrow('neither a file nor a folder');
  await expect(listTree(root, ['missing'])).rejects.toThrow('ENOENT');
});
