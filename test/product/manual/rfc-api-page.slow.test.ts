import { execFile } from 'node:child_process';
import { readFileSync } from 'node:fs';
import { fileURLToPath } from 'node:url';
import { promisify } from 'node:util';
import { expect, test } from 'vitest';

test('the program of docs/rserpool/messages.md prints what the page shows', async () => {
  const cwd = fileURLToPath(new URL('../../..', import.meta.url));
  const shown = /`node (\S+)` prints:\s+```text\n(.*?)```/s.exec(
    readFileSync(`${cwd}docs/rserpool/messages.md`, 'utf8'),
  );
  const { stdout } = await promisify(execFile)(process.execPath, [shown?.[1] ?? ''], {
    cwd,
  });
  expect(stdout).toBe(shown?.[2]);
});
