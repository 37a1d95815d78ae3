import { expect, it } from 'vitest';
import { causeOfCommitNotice, commitNoticeOfCause, hexText } from '../src/index.ts';
import type { CommitNotice } from '../src/index.ts';

it.each<[CommitNotice, number, string]>([
  [{ type: 'commit', count: 1, hasCookie: true, hasReply: false }, 0x8054, '0000000100000001'],
  [{ type: 'commit', count: 70_000, hasCookie: false, hasReply: true }, 0x8054, '0000000200011170'],
  [
    { type: 'commit', count: 0, hasCookie: true, hasReply: false, isCheckpoint: true },
    0x8054,
    '0000000500000000',
  ],
  [
    { type: 'commit', count: 0, hasCookie: true, hasReply: true, isCheckpoint: true, isUnchanged: true },
    0x8054,
    '0000000f00000000',
  ],
  [{ type: 'end-of-messages' }, 0x8055, ''],
  [{ type: 'idle' }, 0x8057, ''],
  [{ type: 'complete' }, 0x805b, ''],
  [{ type: 'withdrawal', messageNumber: 2 ** 32 + 1 }, 0x805c, '0000000100000001'],
])('encodes and decodes %o', (notice, code, hex) => {
  const cause = causeOfCommitNotice(notice);
  expect([cause.code, hexText(cause.data)]).toEqual([code, hex]);
  expect(commitNoticeOfCause(cause)).toEqual(notice);
});

it('reads neither a truncated commit nor another cause', () => {
  expect(commitNoticeOfCause({ code: 0x8054, data: new Uint8Array(7) })).toBeUndefined();
  expect(commitNoticeOfCause({ code: 0x8052, data: new Uint8Array(8) })).toBeUndefined();
});
