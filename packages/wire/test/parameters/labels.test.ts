import { expect, test } from 'vitest';
import { decodeAsap, encodeAsap, poolHandle } from '../../src/index.ts';
import { hex } from '../hex.ts';

const request = { type: 'handle-resolution', subscribe: false, poolHandle: poolHandle('Echo') } as const;

test('extensions stand before the pool handle and count their padding, as RSPLIB needs', () => {
  const selector = { required: { a: 'b' }, preferred: { c: 'd' } };
  expect([...encodeAsap({ ...request, scope: 'p', selector }, 'rfc')]).toEqual([
    ...hex('05000024 80410008 70000000 80430010 613d620a 7e633d64 0a000000 00090008 4563686f'),
  ]);
});

test('texts with the same hash stay apart', () => {
  for (const scope of ['Aa', 'BB', 'Aa'])
    expect(decodeAsap(encodeAsap({ ...request, scope }, 'rfc'))).toMatchObject({ message: { scope } });
});

test.each(['1b5b3241', 'ff000000', '61006200'])('the text %s is malformed', (text) => {
  expect(decodeAsap(hex(`05000014 80430008 ${text} 00090008 4563686f`))).toMatchObject({ ok: false });
});
