// A continued run reads its table of results back.
import { existsSync, mkdtempSync, readFileSync, rmSync, writeFileSync } from 'node:fs';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { afterAll, describe, expect, test } from 'vitest';
import { ResultFiles } from '../src/client/result-files.ts';
import { missingOutputs } from '../src/client/stored-results.ts';
import type { JobRecord } from '../src/engine/job-log.ts';
import { tableHeader, tableLine } from '../src/engine/job-results.ts';
import { planJob } from '../src/engine/plan-jobs.ts';

const root = mkdtempSync(join(tmpdir(), 'rserpool-results-'));
afterAll(() => rmSync(root, { recursive: true }));

const job = planJob({ command: 'm', inputs: [], returns: [] }, { seq: 1, values: ['a'], names: [] });
const recordOf = (seq: number): JobRecord => ({
  ...{ seq, host: 'node', startedAtMs: 1_000 * seq, runtimeMs: 1, sentBytes: 0, receivedBytes: 0 },
  ...{ exitCode: 0, signal: 0, command: 'm a' },
});

describe.each(['csv', 'tsv', 'json'] as const)('%s', (format) => {
  const rowOf = (seq: number, stdout: string): string => tableLine(format, job, recordOf(seq), [stdout, '']);
  const table = tableHeader(format, job) + rowOf(1, `"é"\0\r\n${rowOf(3, '')}`) + rowOf(2, '10%\r100%\n');
  const saved = (content: string): string => {
    const path = join(mkdtempSync(join(root, 'run-')), `results.${format}`);
    writeFileSync(path, content);
    return path;
  };
  const continued = (path: string): string => {
    new ResultFiles(path, true, { print: () => Promise.resolve(), tell: () => undefined }).close();
    return readFileSync(path, 'utf8');
  };

  test.each(['\n', '\r\n', '\r'])('rows that end with %j are found, but no row inside a cell', (end) => {
    const content = table.replaceAll('\n', end);
    const path = saved(content);
    const isMissing = (seq: number): boolean => missingOutputs(path)(job, recordOf(seq)) !== undefined;
    expect([1, 2, 3].map(isMissing)).toEqual([false, false, true]);
    expect(continued(path)).toBe(content);
  });

  test('a row that was cut off is moved away', () => {
    const torn = rowOf(4, 'one\ntwo\n').slice(0, -8);
    const path = saved(table + torn);
    expect(continued(path)).toBe(table);
    expect(readFileSync(`${path}.cut`, 'utf8')).toBe(torn);
  });

  test('a last line end that an editor has dropped is put back', () => {
    const path = saved(table.slice(0, -1));
    expect(continued(path)).toBe(table);
    expect(existsSync(`${path}.cut`)).toBe(false);
  });
});
