import { readdirSync, readFileSync } from 'node:fs';
import { expect, test } from 'vitest';
import { runScript } from './run-script.ts';

const folder = new URL('scripts/', import.meta.url);
const read = (name: string): string => readFileSync(new URL(name, folder), 'utf8');
const example = read('rfc9260-8.1-timeout-counts.pkt');

test.each(readdirSync(folder))('the engine passes %s', (name) => {
  expect(runScript(read(name))).toMatchObject({ verdict: 'passed', why: '' });
});

test('a script may have a byte order mark and CRLF', () => {
  expect(runScript(`\uFEFF${example.replaceAll('\n', '\r\n')}`)).toEqual(runScript(example));
});

test.each([
  ['another field', 'tsn=2, sid=0', 'tsn=3, sid=0', 'DATA.tsn: expected 3, got 2'],
  ['another chunk', '> sctp: COOKIE_ECHO', '> sctp: SHUTDOWN', 'got COOKIE_ECHO'],
  ['a packet sooner', '+0.1 >', '+0.05 >', 'got nothing'],
  ['a packet later', '+0.1 >', '+0.2 >', 'expected not before'],
  ['another result of a call', '[ETIMEDOUT]', '[0]', 'expected no error'],
])('a script fails that expects %s', (_, from, to, text) => {
  const { verdict, why } = runScript(example.replace(from, to));
  expect(verdict).toBe('failed');
  expect(why).toContain(text);
});

test.each(['', example.replace('bind(', 'sctp_peeloff(')])(
  'what is not understood does not pass (%#)',
  (text) => {
    expect(runScript(text).verdict).toBe('unsupported');
  },
);
