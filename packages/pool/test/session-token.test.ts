import { hash } from 'node:crypto';
import { readFileSync } from 'node:fs';
import { maxCookieBytes } from '@rserpool/pool-engine';
import { poolHandle, textBytes } from '@rserpool/wire';
import { expect, test } from 'vitest';
import { decodeToken, encodeToken, maxPositionLength } from '../src/pool-user/session-token.ts';
import { sourceDigestToSave } from '../src/pool-user/token-source.ts';

const rows = poolHandle('rows');
const example = 'c1.vFHp5l154ck.NDAw.dG90YWw9Nw.AZqYOrhIFOK';
const boundExample = 'c2.vFHp5l154ck.NDAw.dG90YWw9Nw.msyMokjjI3l.UbIn7A3W18t';

// Applications have stored such tokens. Never change or remove a row.
test.each([
  [example, 'rows', 400, textBytes('total=7')],
  ['c1.vFHp5l154ck.-.-.zhFeO6A0Ekb', 'rows', undefined, undefined],
  ['c1.vFHp5l154ck.MA..5_zZitk2oEk', 'rows', 0, new Uint8Array(0)],
  ['c1.tlrQ6fak6C9.Imdyw7bDn2UuMVxuIg.-.T0mIwjYNIIR', 'Zeilen ü', 'größe.1\n', undefined],
  ['c1.vFHp5l154ck.LTEuNQ.APv_.5plOOAhpI49', 'rows', -1.5, Uint8Array.of(0, 251, 255)],
])('the token %s of version 1 opens', (token, pool, position, cookie) => {
  expect(decodeToken(token, poolHandle(pool))).toEqual({ cookie, position });
  expect(encodeToken({ cookie, position }, poolHandle(pool))).toBe(token);
});

test('a token of version 2 opens', () => {
  const content = {
    cookie: textBytes('total=7'),
    position: 400,
    sourceDigest: sourceDigestToSave(400, 'export-1'),
  };
  expect(decodeToken(boundExample, rows)).toEqual(content);
  expect(encodeToken(content, rows)).toBe(boundExample);
});

test.each([example, boundExample])("the format's page shows the true token %s", (token) => {
  expect(
    readFileSync(new URL('../../../docs/reference/formats/session-tokens.md', import.meta.url), 'utf8'),
  ).toContain(token);
});

test.each(['', '7', '-', '\ud800', 1e21, Number.MAX_SAFE_INTEGER])(
  'the position %j keeps its type and value',
  (position) => {
    expect(decodeToken(encodeToken({ cookie: undefined, position }, rows), rows).position).toBe(position);
  },
);

test('the largest token opens', () => {
  const saved = {
    cookie: new Uint8Array(maxCookieBytes),
    position: '\0'.repeat(maxPositionLength),
    sourceDigest: sourceDigestToSave(0, 'export-1'),
  };
  const token = encodeToken(saved, rows);
  expect(token).toHaveLength(120_177);
  expect(decodeToken(token, rows)).toEqual(saved);
});

test.each([`${example}\n`, `${example}\r\n`, `\uFEFF${example}`])(
  'a token opens as a file stores it: %j',
  (stored) => {
    expect(decodeToken(stored, rows).position).toBe(400);
  },
);

test.each([example, boundExample])(
  'every changed, missing or cut off character of %s is noticed',
  (intact) => {
    for (let at = 0; at < intact.length; at++) {
      const [before, after] = [intact.slice(0, at), intact.slice(at + 1)];
      const changed = ['A', 'B', '.', '-', ' '].map((character) => before + character + after);
      for (const token of [before, before + after, ...changed].filter((each) => each !== intact))
        expect(() => decodeToken(token, rows), token).toThrow('[state-refused]');
    }
  },
);

function withChecksum(position: string, cookie: string): string {
  const content = `c1.vFHp5l154ck.${Buffer.from(position).toString('base64url')}.${cookie}`;
  return `${content}.${hash('sha256', content, 'base64url').slice(0, 11)}`;
}

test.each([
  ['is empty', ' \n', /is empty/],
  ['is of another pool', 'c1.tlrQ6fak6C9.Imdyw7bDn2UuMVxuIg.-.T0mIwjYNIIR', /another pool/],
  ['is of RPC', 's3.xQECAAAA', /RPC/],
  ['has a later version', example.replace('c1', 'c3'), /newer release/],
  ['is stored twice', example + example, /damaged/],
  ['is a stored undefined', 'undefined', /damaged/],
  ['is too long', 'c1.'.padEnd(131_073, 'A'), /131073 characters/],
  ['has no JSON as its position', withChecksum('{', '-'), /damaged/],
  ['has an infinite position', withChecksum('1e999', '-'), /damaged/],
  ['has null as its position', withChecksum('null', '-'), /damaged/],
  ['has no base64url as its cookie', withChecksum('1', '%%'), /damaged/],
  [
    'has too large a cookie',
    withChecksum('1', Buffer.alloc(maxCookieBytes + 1).toString('base64url')),
    /damaged/,
  ],
])('a token that %s is refused', (_name, token, cause) => {
  expect(() => decodeToken(token, rows)).toThrow('[state-refused]');
  expect(() => decodeToken(token, rows)).toThrow(cause);
});
