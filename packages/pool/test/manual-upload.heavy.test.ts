import { readFileSync } from 'node:fs';
import { runInThisContext } from 'node:vm';
import { expect, test } from 'vitest';
import type { ServedSession, SessionOptions } from '../src/index.ts';
import { startCommitPool } from './commit-pool.ts';

const page = readFileSync(new URL('../../../docs/rserpool/messages.md', import.meta.url), 'utf8');
const [, client, server] = /```ts\n\/\/ client:\n(.*?)\/\/ server.*?\n(.*?)```/s.exec(page) ?? [];
const upload = runInThisContext(`async ({ user, rows, loadToken, storeToken }) => {${client}}`) as (
  scope: object,
) => Promise<void>;
const receive = runInThisContext(`async (served, upsert) => {${server}}`) as (
  served: ServedSession,
  upsert: (rows: string[]) => void,
) => Promise<void>;

test("the manual's upload reports a failure, and its next run sends just the missing rows", async () => {
  const rows = Array.from({ length: 250 }, (_, index) => `row ${index}`);
  const stored: string[] = [];
  let rejectedRow: string | undefined = 'row 249';
  function upsert(batch: string[]) {
    if (batch.some((row) => row === rejectedRow)) throw new Error('the database is away');
    stored.push(...batch);
  }
  const { open } = await startCommitPool({ serve: (served) => receive(served, upsert) });
  let token: string | undefined;
  const scope = {
    user: { openSession: (_pool: string, options: SessionOptions) => open(options) },
    rows,
    loadToken: () => token,
    storeToken: (saved: string) => (token = saved),
  };

  await expect(upload(scope)).rejects.toThrow('[undelivered]');
  expect(stored.length).toBeGreaterThanOrEqual(150);
  rejectedRow = undefined;
  await upload(scope);
  expect(stored).toEqual(rows);
});
