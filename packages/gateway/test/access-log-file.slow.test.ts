import { execFileSync } from 'node:child_process';
import { constants, mkdtempSync, openSync, readFileSync, renameSync, rmSync, truncateSync } from 'node:fs';
import { Socket } from 'node:net';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { text } from 'node:stream/consumers';
import { lacks, missingLinux } from '@rserpool/testkit/needs';
import { until } from '@rserpool/testkit/until';
import { expect, onTestFinished, test, vi } from 'vitest';
import { AccessLogFile } from '../src/index.ts';

function newPath(): string {
  const folder = mkdtempSync(join(tmpdir(), 'access-log-'));
  onTestFinished(() => rmSync(folder, { recursive: true }));
  return join(folder, 'access.log');
}

test('lines go on in a new file when the old one is renamed, deleted or emptied', async () => {
  const path = newPath();
  const file = await AccessLogFile.open(path, vi.fn());
  const rotations = [() => renameSync(path, `${path}.1`), () => rmSync(path), () => truncateSync(path)];
  for (const [index, rotate] of rotations.entries()) {
    file.write(`line ${index}`);
    await until(() => expect(readFileSync(path, 'utf8')).toBe(`line ${index}\n`));
    rotate();
  }
  file.write('last');
  await file.close();
  await until(() => expect(readFileSync(path, 'utf8')).toBe('last\n'));
  expect(readFileSync(`${path}.1`, 'utf8')).toBe('line 0\n');
});

test('a file that cannot be opened is an error at the start', async () => {
  await expect(AccessLogFile.open(join(newPath(), 'log'), vi.fn())).rejects.toThrow(/access log: ENOENT/);
});

test.skipIf(lacks(missingLinux('/dev/full')))(
  'a full disk is reported, and so are the lines that it cost',
  async () => {
    const log = vi.fn();
    const file = await AccessLogFile.open('/dev/full', log);
    file.write('one');
    await until(() => expect(JSON.stringify(log.mock.calls)).toContain('ENOSPC'));
    await file.close();
    expect(log.mock.calls.slice(1)).toEqual([['warn', 'access log lines dropped', { count: 1 }]]);
  },
);

test.skipIf(lacks(missingLinux('mkfifo')))(
  'a reader that hangs later gets whole lines, and the rest is counted',
  async () => {
    const [path, log] = [newPath(), vi.fn()];
    execFileSync('mkfifo', [path]);
    const fd = openSync(path, constants.O_RDONLY | constants.O_NONBLOCK);
    const file = await AccessLogFile.open(path, log);
    const line = 'x'.repeat(999);
    for (let count = 0; count < 200; count++) file.write(line);
    file.write('x'.repeat(2 ** 23));
    await until(() => expect(JSON.stringify(log.mock.calls)).toContain('EAGAIN'));
    const read = text(new Socket({ fd, writable: false }));
    await until(() => expect(log).toHaveBeenCalledWith('warn', 'access log lines dropped', { count: 1 }));
    await file.close();
    expect(await read).toBe(`${line}\n`.repeat(200));
  },
);
