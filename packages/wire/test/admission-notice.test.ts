import { expect, it } from 'vitest';
import { causeOfNotice, hexText, noticeOfCause } from '../src/index.ts';
import type { AdmissionNotice } from '../src/index.ts';

it.each<[AdmissionNotice, number, string]>([
  [
    { type: 'terms', kind: 'request', timeoutMs: 3_000, waitedMs: 256, refusedCount: 7 },
    0x8058,
    '0000000100000bb80000010000000007',
  ],
  [
    { type: 'terms', kind: 'message', timeoutMs: Infinity, waitedMs: 0, refusedCount: 0 },
    0x8058,
    '00000000ffffffff0000000000000000',
  ],
  [{ type: 'refusal', reason: 'too-late', messageNumber: 2 ** 32 + 5 }, 0x8059, '000000010000000100000005'],
  [{ type: 'hold' }, 0x805a, ''],
])('encodes and decodes %o', (notice, code, hex) => {
  const cause = causeOfNotice(notice);
  expect([cause.code, hexText(cause.data)]).toEqual([code, hex]);
  expect(noticeOfCause(cause)).toEqual(notice);
});

it('reads no truncated notice', () => {
  expect(noticeOfCause({ code: 0x8058, data: new Uint8Array(15) })).toBeUndefined();
  expect(noticeOfCause({ code: 0x8059, data: new Uint8Array(11) })).toBeUndefined();
});
