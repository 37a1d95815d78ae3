import { expect, it } from 'vitest';
import { causeOfFailure, failureOfCause, hexText } from '../src/index.ts';

const failure = { code: 'bad', message: 'größe' };

it('encodes and decodes a failure', () => {
  const cause = causeOfFailure(failure);
  const hex = '00000003 62616400 00000007 6772c3b6c39f6500';
  expect([cause.code, hexText(cause.data)]).toEqual([0x8056, hex.replaceAll(' ', '')]);
  expect(failureOfCause(cause)).toEqual(failure);
});

it('takes no notice that is truncated, oversized, not UTF-8 or of another cause', () => {
  const { code, data } = causeOfFailure(failure);
  for (let length = 0; length < data.length; length++)
    expect(failureOfCause({ code, data: data.subarray(0, length) })).toBeUndefined();
  expect(failureOfCause(causeOfFailure({ code: 'x'.repeat(101), message: '' }))).toBeUndefined();
  expect(failureOfCause({ code, data: data.map((byte) => (byte === 0xc3 ? 0xff : byte)) })).toBeUndefined();
  expect(failureOfCause({ code: 0x8055, data })).toBeUndefined();
});
