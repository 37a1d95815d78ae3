// Runs the upload of docs/rserpool/messages.md as a process, against the server of that page.
import { execFile } from 'node:child_process';
import { existsSync, mkdtempSync, rmSync, writeFileSync } from 'node:fs';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { runInThisContext } from 'node:vm';
import { PoolElement, Registrar, silent } from 'rserpool';
import type { ServedSession } from 'rserpool';
import { expect, onTestFinished, test } from 'vitest';
import { linkPackages } from '../../support/packed-library.ts';
import { blocksOf, readPage } from './page-blocks.ts';

const blocks = blocksOf(readPage('docs/rserpool/messages.md'));
const recipe = blocks.find(({ file }) => file === 'upload.mjs');
const serverLoop = blocks.find(({ code }) => code.includes('session.batches('));
const receive = runInThisContext(`async (session, { isValid, upsert }) => {${serverLoop?.code}}`) as (
  session: ServedSession,
  scope: { isValid(row: string): boolean; upsert(rows: string[]): void },
) => Promise<void>;
const rowsOf = (name: string, count: number) =>
  Array.from({ length: count }, (_, index) => `${name},${index}`);

async function startPool() {
  const folder = mkdtempSync(join(tmpdir(), 'upload-'));
  onTestFinished(() => rmSync(folder, { recursive: true }));
  linkPackages(folder);
  writeFileSync(join(folder, 'upload.mjs'), recipe?.code ?? '');

  const database = {
    rows: [] as string[],
    /** Storing a batch with this row throws. */
    failingRow: '',
    invalidRow: '',
    isValid: (row: string): boolean => row !== database.invalidRow,
    upsert: (batch: string[]): void => {
      if (batch.includes(database.failingRow)) throw new Error('the database is away');
      database.rows.push(...batch);
    },
  };
  const serve = (session: ServedSession): Promise<void> => receive(session, database);
  const registrar = await Registrar.start({ asap: '127.0.0.1:0', enrp: '127.0.0.1:0', log: silent });
  onTestFinished(() => registrar.stop());
  const options = { commits: true, resumable: true, registrars: [registrar.asapAddress], log: silent };
  const server = await PoolElement.register({ pool: 'rows', serve, ...options });
  onTestFinished(() => server.abort());

  /** @returns 'done', or what the failed process has printed */
  function upload(rows: string[]): Promise<string> {
    writeFileSync(join(folder, 'rows.csv'), `${rows.join('\r\n')}\r\n`);
    const env = { ...process.env, RSERPOOL_REGISTRAR: registrar.asapAddress };
    return new Promise((resolve) =>
      execFile(process.execPath, ['upload.mjs'], { cwd: folder, env }, (error, _stdout, stderr) =>
        resolve(error === null ? 'done' : stderr),
      ),
    );
  }
  return { database, upload, hasToken: () => existsSync(join(folder, 'rows.token')) };
}

test('the file that replaces a finished one is uploaded whole', async () => {
  const { database, upload, hasToken } = await startPool();
  const [monday, tuesday] = [rowsOf('monday', 500), rowsOf('tuesday', 600)];
  expect([await upload(monday), hasToken(), await upload(tuesday)]).toEqual(['done', false, 'done']);
  expect(database.rows).toEqual([...monday, ...tuesday]);
});

test('a failed upload continues after its last committed row, and only with the same file', async () => {
  const { database, upload } = await startPool();
  const monday = rowsOf('monday', 500);
  database.invalidRow = 'monday,250';
  expect(await upload(monday)).toMatch("'bad-file': A row lacks its price.");

  database.invalidRow = '';
  expect(await upload(rowsOf('tuesday', 600))).toMatch('the token belongs to another source');
  expect(await upload(monday)).toBe('done');
  expect(database.rows).toEqual(monday);
});

test('an upload reports a server that keeps throwing, and its next run sends just the missing rows', async () => {
  const { database, upload } = await startPool();
  const monday = rowsOf('monday', 250);
  database.failingRow = 'monday,249';
  expect(await upload(monday)).toMatch('[undelivered]');
  expect(database.rows.length).toBeGreaterThanOrEqual(150);

  database.failingRow = '';
  expect(await upload(monday)).toBe('done');
  expect(database.rows).toEqual(monday);
});
