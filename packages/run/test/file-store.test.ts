import { createHash } from 'node:crypto';
import { mkdtempSync, rmSync, writeFileSync } from 'node:fs';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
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
