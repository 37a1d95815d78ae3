import { mkdtempSync, readFileSync, rmSync } from 'node:fs';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { lacks, missingFile } from '@rserpool/testkit/needs';
import { until } from '@rserpool/testkit/until';
import { expect, onTestFinished, test, vi } from 'vitest';
import { LogFile } from '../src/log-file.ts';

test('lines of any language stay whole, also across the size of one write', async () => {
  const folder = mkdtempSync(join(tmpdir(), 'log-file-'));
  const [path, log] = [join(folder, 'records'), vi.fn()];
  const file = await LogFile.open(path, { name: 'records', log, batchMs: 0 });
  onTestFinished(() => file.close().then(() => rmSync(folder, { recursive: true })));
  const lines = ['Jürgen', '電'.repeat(100_000), '📞', 'plain'];
  lines.forEach(file.write);
  await until(() => expect(readFileSync(path, 'utf8') === `${lines.join('\n')}\n`).toBe(true));
  expect(log).not.toHaveBeenCalled();
});

test.skipIf(lacks(missingFile('/dev/full')))(
  'a full disk is reported under the name of the file',
  async () => {
    const log = vi.fn();
    const file = await LogFile.open('/dev/full', { name: 'records', log });
    onTestFinished(() => void file.close());
    file.write('one');
    await until(() => expect(log.mock.calls[0]?.slice(0, 2)).toEqual(['error', 'records not written']));
  },
);
