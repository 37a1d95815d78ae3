import { ByteReader } from '../bytes/byte-reader.ts';
import { ByteWriter } from '../bytes/byte-writer.ts';
import type { ErrorCause } from '../parameters/operation-error.ts';

/** The pool element has processed the oldest `count` uncommitted messages. A cookie and a reply may follow, in this order. */
export interface SessionCommit {
  readonly type: 'commit';
  readonly count: number;
  readonly hasCookie: boolean;
  readonly hasReply: boolean;
  /** It covers no message, and its cookie has a newer state. Its reply, if it has one, is a result of a job. */
  readonly isCheckpoint?: true | undefined;
  /** The checkpoint has the state that the server has restored, so the session has not advanced. */
  readonly isUnchanged?: true | undefined;
}

/** The pool user has sent its last message, and waits for the remaining commits. */
interface EndOfMessages {
  readonly type: 'end-of-messages';
}

/** The pool element's application has committed all messages, and waits for the next one. */
interface SessionIdle {
  readonly type: 'idle';
}

/** The pool element's application has finished the session. It will commit no further message. */
interface SessionComplete {
  readonly type: 'complete';
}

/** The pool user takes a request back. The element answers with a Refusal if it has dropped the request, and otherwise with this notice. */
interface Withdrawal {
  readonly type: 'withdrawal';
  /** As in a Refusal. */
  readonly messageNumber: number;
}

/** The session notices that are sent only after both sides have agreed to commits. */
export type CommitNotice = SessionCommit | EndOfMessages | SessionIdle | SessionComplete | Withdrawal;

const causeCodes = {
  commit: 0x8054,
  'end-of-messages': 0x8055,
  idle: 0x8057,
  complete: 0x805b,
  withdrawal: 0x805c,
} as const;
const hasCookieFlag = 1;
const hasReplyFlag = 2;
const checkpointFlag = 4;
const unchangedFlag = 8;
/** Of a Commit and of a Withdrawal. */
const contentBytes = 8;

export function causeOfCommitNotice(notice: CommitNotice): ErrorCause {
  const writer = new ByteWriter(contentBytes);
  if (notice.type === 'commit') {
    const parts = (notice.hasCookie ? hasCookieFlag : 0) | (notice.hasReply ? hasReplyFlag : 0);
    const kind = (notice.isCheckpoint ? checkpointFlag : 0) | (notice.isUnchanged ? unchangedFlag : 0);
    writer.u32(parts | kind);
    writer.u32(notice.count);
  } else if (notice.type === 'withdrawal') writer.u64(BigInt(notice.messageNumber));
  return { code: causeCodes[notice.type], data: writer.finish() };
}

/** @returns undefined for any other cause, and for a malformed notice */
export function commitNoticeOfCause({ code, data }: ErrorCause): CommitNotice | undefined {
  if (code === causeCodes['end-of-messages']) return { type: 'end-of-messages' };
  if (code === causeCodes.idle) return { type: 'idle' };
  if (code === causeCodes.complete) return { type: 'complete' };
  if (data.length < contentBytes) return undefined;
  const reader = new ByteReader(data);
  if (code === causeCodes.withdrawal) return { type: 'withdrawal', messageNumber: Number(reader.u64()) };
  if (code !== causeCodes.commit) return undefined;
  const flags = reader.u32();
  return {
    type: 'commit',
    count: reader.u32(),
    hasCookie: (flags & hasCookieFlag) !== 0,
    hasReply: (flags & hasReplyFlag) !== 0,
    ...((flags & checkpointFlag) !== 0 && { isCheckpoint: true }),
    ...((flags & unchangedFlag) !== 0 && { isUnchanged: true }),
  };
}
