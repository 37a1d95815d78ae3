import { mkdtempSync, rmSync, writeFileSync } from 'node:fs';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { Readable } from 'node:stream';
import { describe, expect, it, onTestFinished } from 'vitest';
import {
  type DecodeOptions,
  decodeText,
  decodeTextStream,
  readText,
  readTextSync,
  splitLines,
  TextEncodingError,
} from '../src/text.ts';

const text = 'Köln\r\n東京 😀\r\ufffd\ufeff\n\r';
const littleEndian = (content: string): Buffer => Buffer.from(content, 'utf16le');
const bigEndian = (content: string): Buffer => littleEndian(content).swap16();

async function partsOf(bytes: Buffer, chunkBytes: number, options?: DecodeOptions): Promise<string[]> {
  const chunks = [];
  for (let at = 0; at < bytes.length; at += chunkBytes) chunks.push(bytes.subarray(at, at + chunkBytes));
  const parts = [];
  for await (const part of decodeTextStream(Readable.from(chunks), 'a.txt', options)) parts.push(part);
  return parts;
}

describe.each([
  ['UTF-8', Buffer.from(text), text],
  ['UTF-8 with a mark', Buffer.from(`\ufeff${text}`), text],
  ['UTF-16LE with a mark', littleEndian(`\ufeff${text}`), text],
  ['UTF-16BE with a mark', bigEndian(`\ufeff${text}`), text],
  ['no bytes', Buffer.alloc(0), ''],
  ['one byte', Buffer.from('a'), 'a'],
  ['only a mark', littleEndian('\ufeff'), ''],
])('%s', (_, bytes, expected) => {
  it('is decoded', () => {
    expect(decodeText(bytes, 'a.txt')).toBe(expected);
  });

  it.each([1, 2, 3, 5, 100])(
    'is decoded from chunks of %i bytes, with each CRLF in one part',
    async (size) => {
      const parts = await partsOf(bytes, size);
      expect(parts.join('')).toBe(expected);
      expect(parts).not.toContain('');
      expect(parts.join('|')).not.toContain('\r|\n');
    },
  );
});

const notUtf8 = 'a.txt is not valid UTF-8. Save it as UTF-8';
const notUtf16 = 'a.txt is not valid UTF-16LE. Save it as UTF-8';
const hasNul =
  'a.txt has NUL bytes, as binary files and UTF-16 without a byte order mark do. Save it as UTF-8 text';

describe.each([
  ['Latin-1', Buffer.from('Köln', 'latin1'), notUtf8],
  ['UTF-8 that ends inside a character', Buffer.from('Kö').subarray(0, -1), notUtf8],
  ['half a mark', Buffer.of(0xff), notUtf8],
  ['UTF-16 that ends inside a character', littleEndian('\ufeffab').subarray(0, -1), notUtf16],
  ['UTF-16 with a lone surrogate', littleEndian('\ufeff\ud83da'), notUtf16],
  ['UTF-16LE without a mark', littleEndian('key'), hasNul],
  ['UTF-16BE without a mark', bigEndian('key'), hasNul],
  ['UTF-32LE with a mark', Buffer.from('fffe000061000000', 'hex'), hasNul],
])('%s', (_, bytes, message) => {
  it('is rejected, whole and as a stream', async () => {
    expect(() => decodeText(bytes, 'a.txt')).toThrow(new TextEncodingError(message));
    await expect(partsOf(bytes, 1)).rejects.toThrow(new TextEncodingError(message));
  });
});

it('keeps NUL on request', async () => {
  const bytes = Buffer.from('a\0b\0');
  expect(decodeText(bytes, 'a.txt', { allowNul: true })).toBe('a\0b\0');
  expect(await partsOf(bytes, 2, { allowNul: true })).toEqual(['a\0', 'b\0']);
});

it('reads a file, and names its path if it is rejected', async () => {
  const folder = mkdtempSync(join(tmpdir(), 'text-'));
  onTestFinished(() => rmSync(folder, { recursive: true }));
  const path = join(folder, 'a.txt');
  writeFileSync(path, littleEndian('\ufeffKöln'));
  expect([readTextSync(path), await readText(path)]).toEqual(['Köln', 'Köln']);
  writeFileSync(path, 'Köln', 'latin1');
  expect(() => readTextSync(path)).toThrow(`${path} is not valid UTF-8`);
  await expect(readText(path)).rejects.toThrow(`${path} is not valid UTF-8`);
});

it('ends a line at LF, CRLF and CR, and nowhere else', () => {
  expect(splitLines('a\nb\r\nc\rd\n\re\u2028f\n')).toEqual(['a', 'b', 'c', 'd', '', 'e\u2028f', '']);
});

// An empty line between the values of a list would be a job.
it.each([1, 2, 3, 100])('takes CR CR LF for one line end, in chunks of %i bytes', async (size) => {
  const lines = [''];
  for (const part of await partsOf(Buffer.from('a\r\r\nb\r\rc\r\r\n'), size))
    lines.push(...splitLines((lines.pop() ?? '') + part));
  expect(lines).toEqual(['a', 'b', '', 'c', '']);
});
