import { PassThrough } from 'node:stream';
import { expect, onTestFinished, test, vi } from 'vitest';
import { stderrLog } from '../src/log.ts';

test('a log entry on a terminal keeps its lines, and shows other control characters as text', () => {
  const terminal = Object.assign(new PassThrough(), { isTTY: true });
  const stderr = vi.spyOn(process, 'stderr', 'get').mockReturnValue(terminal);
  onTestFinished(() => stderr.mockRestore());
  stderrLog('warn')('warn', 'failed', { text: 'a\nb', call: '\u001b[2J' });
  expect(String(terminal.read())).toContain('failed: a\nb (call \\u{1b}[2J)\n');
});
