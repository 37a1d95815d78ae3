import { expect, test } from 'vitest';
import { RemindingOutput } from '../src/output/reminding-output.ts';

function printed(isTerminal: boolean, columns: number, texts: readonly string[]): string[] {
  const written: string[] = [];
  const output = new RemindingOutput({
    isTerminal,
    columns: () => columns,
    line: (text) => written.push(text),
  });
  output.remind('open this\naddress');
  for (const text of texts) output.line(text);
  output.end('end');
  output.line('summary');
  return written;
}

test.each([
  [80, 2],
  [0, 2],
  [9, 2],
  [8, 3],
  [4, 5],
])('a terminal of %i columns gets each line in place of the %i rows of the reminder', (columns, rows) => {
  const erasure = `\r\u001b[${rows}A\u001b[J`;
  expect(printed(true, columns, ['one'])).toEqual([
    'open this\naddress',
    `${erasure}one\nopen this\naddress`,
    `${erasure}end`,
    'summary',
  ]);
});

test('a pipe gets no control codes, and the reminder after every 18 rows', () => {
  const short = Array.from({ length: 18 }, () => 'short');
  const wrapped = Array.from({ length: 9 }, () => 'x'.repeat(81));
  expect(printed(false, 0, [...short, ...wrapped, 'last'])).toEqual([
    ...short,
    'open this\naddress',
    ...wrapped,
    'open this\naddress',
    'last',
    'end',
    'summary',
  ]);
});
