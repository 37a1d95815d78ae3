import { mkdtempSync, rmSync, writeFileSync } from 'node:fs';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { afterAll } from 'vitest';

/** A folder that lasts for the calling test file. Files of tests share their modules, so each needs its own. */
export function scratchFolder(): { folder: string; fileOf: (content: string | Buffer) => string } {
  const folder = mkdtempSync(join(tmpdir(), 'rserpool-workload-'));
  afterAll(() => rmSync(folder, { recursive: true }));
  let files = 0;
  const fileOf = (content: string | Buffer): string => {
    const path = join(folder, `workload-${++files}`);
    writeFileSync(path, content);
    return path;
  };
  return { folder, fileOf };
}

/** A line of the proxy's access log: by default a GET that was served. */
export function logLine(arrivalMs: number, totalMs: number, others: object = {}): string {
  const time = new Date(Date.UTC(2026, 2, 1) + arrivalMs).toISOString();
  const served = { server: '10.0.0.1:80', method: 'GET', status: 200, outcome: 'ok', attempts: 1, waitMs: 0 };
  return JSON.stringify({
    time,
    pool: 'Web',
    mode: 'http',
    ...served,
    serverMs: totalMs,
    totalMs,
    ...others,
  });
}
