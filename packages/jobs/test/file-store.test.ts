import { createHash } from 'node:crypto';
import { chmodSync, mkdtempSync, readFileSync, rmSync, statSync, writeFileSync } from 'node:fs';
import { writeFile } from 'node:fs/promises';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { lacks, missingPosix } from '@rserpool/testkit/needs';
import { afterAll, expect, test, vi } from 'vitest';
import { FileStore } from '../src/element/file-store.ts';
import { NeededFiles } from '../src/element/needed-files.ts';

const root = mkdtempSync(join(tmpdir(), 'rserpool-store-'));
afterAll(() => rmSync(root, { recursive: true }));

test('a file beyond the limit of the cache stays as long as its run is there', async ({ onTestFinished }) => {
  vi.useFakeTimers({ toFake: ['setTimeout'] });
  onTestFinished(() => void vi.useRealTimers());
  const content = 'x'.repeat(100);
  const sha256 = createHash('sha256').update(content).digest('hex');
  const file = { path: 'index', sizeBytes: content.length, mode: 0o644, sha256 };
  const needed = new NeededFiles(() => store.trim());
  const store = new FileStore(root, (hash) => needed.has(hash), 10);
  let transfers = 0;
  const job = (): Promise<void> => {
    needed.set('run', [sha256]);
    return store.place([file], mkdtempSync(join(root, 'job-')), () => {
      transfers++;
      writeFileSync(store.pathOf(file), content);
      return Promise.resolve();
    });
  };
  await job();
  for (let second = 0; second < 60; second += 2) {
    vi.advanceTimersByTime(2_000);
    needed.renew('run');
  }
  store.clear(true);
  await job();
  expect(transfers).toBe(1);
  vi.advanceTimersByTime(60_000);
  await job();
  expect(transfers).toBe(2);
});

test.skipIf(lacks(missingPosix('file modes')))(
  'only a shared file is one for all jobs, while they cannot write to it',
  async ({ onTestFinished }) => {
    const account = vi.spyOn(process, 'geteuid').mockReturnValue(1_000);
    onTestFinished(() => account.mockRestore());
    const store = new FileStore(root);
    const placed = async (isShared: boolean): Promise<string> => {
      const folder = mkdtempSync(join(root, 'job-'));
      const file = { path: 'index', sizeBytes: 1, mode: 0o444, sha256: 'a'.repeat(64), isShared };
      await store.place([file], folder, () => writeFile(store.pathOf(file), 'a'));
      return join(folder, 'index');
    };
    const [first, second, copy] = [await placed(true), await placed(true), await placed(false)];
    expect(statSync(second)).toMatchObject({ ino: statSync(first).ino, mode: 0o100444 });
    expect(statSync(copy).nlink).toBe(1);
    chmodSync(first, 0o644);
    writeFileSync(first, 'b');
    for (const isShared of [false, true]) expect(readFileSync(await placed(isShared), 'utf8')).toBe('a');
    account.mockReturnValue(0);
    expect(statSync(await placed(true)).nlink).toBe(1);
  },
);
