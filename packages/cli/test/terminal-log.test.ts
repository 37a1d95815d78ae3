import { expect, test } from 'vitest';
import { readableLine } from '../src/log.ts';

test('a log entry on a terminal keeps its lines, and shows other control characters as text', () => {
  const line = readableLine('warn', 'failed', { text: 'a\nb', call: '\u001b[2J' });
  expect(line).toContain('failed: a\nb (call \\u{1b}[2J)');
});
