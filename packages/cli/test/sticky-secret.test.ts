import { mkdtempSync, rmSync, writeFileSync } from 'node:fs';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { afterAll, expect, test } from 'vitest';
import { readStickySecret } from '../src/settings/sticky-secret.ts';

const folder = mkdtempSync(join(tmpdir(), 'rserpool-sticky-secret-'));
afterAll(() => rmSync(folder, { recursive: true }));

function secretOf(...parts: readonly (string | ArrayLike<number>)[]): string {
  const bytes = parts.map((part) => (typeof part === 'string' ? Buffer.from(part) : Uint8Array.from(part)));
  writeFileSync(join(folder, 'key'), Buffer.concat(bytes));
  return readStickySecret(join(folder, 'key'));
}

const key = '0123456789abcdef';
const littleEndian = Buffer.from(key, 'utf16le');
const bigEndian = Buffer.from(littleEndian).swap16();

test.each([
  ['a line end', [key, '\r\n'], key],
  ['a byte order mark', [[0xef, 0xbb, 0xbf], key], key],
  ['UTF-16', [[0xff, 0xfe], littleEndian], key],
  ['CR CR LF between its lines', [key, '\r\r\n', key], `${key}\n${key}`],
])('the secret of a text with %s', (_, parts, secret) => {
  expect(secretOf(...parts)).toBe(secret);
});

test.each([
  ['invalid UTF-8', [[0x93], key, [0xc4]], `\ufffd${key}\ufffd`],
  ['NUL', [key, [0], key], `${key}\0${key}`],
  ['CR CR LF', [[0x93], '\r\r\n', key], `\ufffd\n\n${key}`],
  ['0xff first', [[0xff, 0x41], littleEndian], `\u41ff${key}`],
  ['NUL second', [[0x41, 0], littleEndian], `A${key}`],
  ['0xfe first', [[0xfe, 0x41], bigEndian], `\ufe41${key}`],
  ['NUL first', [[0, 0x41], bigEndian], `A${key}`],
])('raw bytes with %s keep the secret of their stored cookies', (_, parts, secret) => {
  expect(secretOf(...parts)).toBe(secret);
});

test('too few raw bytes are rejected', () => {
  expect(() => secretOf([0x93, 0xc4, 0x1e])).toThrow('--sticky-key-file: expected at least 16 characters');
});
