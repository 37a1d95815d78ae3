import { causeOfCommitNotice, commitNoticeOfCause, noticeOfCause } from '@rserpool/wire';
import type { AsapError, CommitNotice, SessionNotice } from '@rserpool/wire';
import { checkMessage } from '../../port/association.ts';
import type { Message } from '../../port/association.ts';
import { TransportError } from '../../port/transport-error.ts';
import { checkIsNotControl } from '../control-channel.ts';

/** The ASAP message that carries a notice. */
export function commitNoticeMessage(notice: CommitNotice): AsapError {
  return { type: 'error', causes: [causeOfCommitNotice(notice)] };
}

/** In a session with commits, each notice has a message of its own. */
export function noticeOf({ causes: [cause] }: AsapError): CommitNotice | SessionNotice | undefined {
  return cause && (commitNoticeOfCause(cause) ?? noticeOfCause(cause));
}

/**
 * Checks a message of either side. A commit only counts messages, so all must arrive in order, on one stream.
 * @throws TransportError message-size or invalid-argument
 */
export function checkCommitMessage(message: Message, maxMessageBytes: number): void {
  checkMessage(message, maxMessageBytes);
  checkIsNotControl(message);
  if (message.streamId === 0) return;
  const text = `streamId: a session with 'commits' has only stream 0, got ${message.streamId}; open another session for independent messages`;
  throw new TransportError('invalid-argument', text);
}
