// After a failover, the next server compares the items of its run with the client's checksum. A server of version 1 compares nothing, and
// one before version 5 cannot compute a checksum over words. Such a server is asked to send the items again, and the client compares them.
import { callFailures, diverged, failureOf } from '../call-failures.ts';
import type { CallFailure } from '../call-failures.ts';
import { streamWindow } from '../call-messages.ts';
import type { Answer, CallHead, Received } from '../call-messages.ts';
import { versionWith } from '../call-versions.ts';
import { ItemChecksum, hasWordsTag } from '../item-checksum.ts';
import { readResume, resumeText } from '../server/resume.ts';

export interface ReplayObserver {
  /** All items were the same. The client continues with this checksum, which is the server's. */
  onCaughtUp(items: ItemChecksum): void;
  /** The handler is still running, but its items are of no use. */
  cancelRun(): void;
}

/** Ends a run whose use of `call.received` differs from that of the last run. The call must be sent again, with the answer's `resume`. */
export const wrongHandover: CallFailure = {
  code: callFailures.streamDiverged,
  message: "the handler's runs differ in whether they read 'call.received'",
  done: 'perhaps',
};

/** Stands between an older server and the call, for as long as their checksums differ. */
export interface HandoverFilter {
  /** The most items that the server may be told are taken. */
  readonly maxCredit: number;
  /** @returns what a server that compares the items itself would have answered */
  translate(answer: Received<Answer>): Received<Answer>;
}

/** How a stream continues at a server that cannot check its checksum. */
export type Handover =
  /** The server sends the items after `head.received` again. */
  | { readonly type: 'replay'; readonly head: CallHead }
  /** The handler repeats no item, so the server only adds to the checksum. */
  | { readonly type: 'continue'; readonly head: CallHead }
  /** The reader has left, and gets no further items. */
  | { readonly type: 'unchecked'; readonly head: CallHead };

/** @returns undefined if a server of this version can take the head as it is */
export function handoverOf(version: number, head: CallHead): Handover | undefined {
  if (head.received === 0 || version >= versionWith.bulk) return undefined;
  if (version === 1) return { type: 'replay', head: { ...head, received: 0, checksum: undefined } };
  if (!hasWordsTag(head.checksum)) return undefined;
  if (head.departure !== undefined) return { type: 'unchecked', head: { ...head, checksum: undefined } };
  const { checkpoint, prologue } = readResume(head.resume ?? '{}');
  const readsReceived = prologue !== undefined;
  const start = checkpoint?.items ?? (readsReceived ? head.received : 0);
  // With this credit, the handler stops at the `yield` of the reader's last item until the client has compared it.
  const taken = head.received - streamWindow;
  return start < head.received
    ? {
        type: 'replay',
        head: {
          ...head,
          received: start,
          taken: Math.min(taken, head.taken),
          checksum: untagged(checkpoint?.checksum),
        },
      }
    : { type: 'continue', head: { ...head, checksum: untagged(head.checksum) } };
}

function untagged(checksum: string | undefined): string | undefined {
  return checksum && new ItemChecksum('bytes', 0, checksum).text;
}

/**
 * @param expected the head with the reader's position
 * @param mayCorrect false right after a {@link wrongHandover}, so that a call is not sent again forever
 */
export function filterOf(
  handover: Handover,
  expected: CallHead,
  mayCorrect: boolean,
  observer: ReplayObserver,
): HandoverFilter | undefined {
  const resume = readResume(expected.resume ?? '{}');
  const isGuess = mayCorrect && resume.checkpoint === undefined && hasWordsTag(expected.checksum);
  if (handover.type === 'replay') return new ItemReplay(expected, handover.head, isGuess, observer);
  if (handover.type === 'unchecked') return undefined;
  // This server adds bytes to a checksum over words, which no run from the first item can reproduce. So the client keeps its own
  // checksum, unless there is a checkpoint: later runs start there, with the server's.
  const asServer = new ItemChecksum('bytes', expected.received, expected.checksum);
  return {
    maxCredit: Infinity,
    translate(answer) {
      const { head, value, encoded } = answer;
      const mayHaveRestarted = isGuess && asServer.count === expected.received;
      // If the handler has started from its first item after all, the server has compared two different kinds of checksum.
      if (mayHaveRestarted && head.type === 'error' && failureOf(value).code === callFailures.streamDiverged)
        return answerOf({ ...head, resume: resumeText({ ...resume, prologue: undefined }) }, wrongHandover);
      const { checkpoint } = head.resume === undefined ? resume : readResume(head.resume);
      const hasAdvanced = head.type === 'item' || head.commit !== undefined;
      if (hasAdvanced && checkpoint !== undefined) observer.onCaughtUp(asServer);
      else if (head.type === 'item') asServer.add(encoded);
      return answer;
    },
  };
}

/** Compares the items that a server sends again with those that the reader has. */
class ItemReplay implements HandoverFilter {
  maxCredit: number;
  readonly #isGuess: boolean;
  #phase: 'comparing' | 'cancelling' = 'comparing';
  readonly #expected: CallHead;
  readonly #observer: ReplayObserver;
  /** The replayed items, hashed as the reader's were, and as this server does. */
  readonly #asClient: ItemChecksum;
  readonly #asServer: ItemChecksum;
  /** The server's latest `resume`. It fits the server's checksum, so the client gets both together. */
  #resume: string | undefined;

  /** @param sent the head that the server got @param isGuess the handler may turn out to read `call.received` */
  constructor(expected: CallHead, sent: CallHead, isGuess: boolean, observer: ReplayObserver) {
    const algorithm = hasWordsTag(expected.checksum) ? 'words' : 'bytes';
    this.maxCredit = algorithm === 'words' ? expected.received - streamWindow : Infinity;
    this.#isGuess = isGuess;
    this.#expected = expected;
    this.#observer = observer;
    this.#asClient = new ItemChecksum(algorithm, sent.received, sent.checksum);
    this.#asServer = new ItemChecksum('bytes', sent.received, sent.checksum);
  }

  translate(answer: Received<Answer>): Received<Answer> {
    const { head, encoded } = answer;
    const { id, state } = head;
    if (head.resume !== undefined && this.#phase === 'comparing') this.#onResume(head.resume);
    if (this.#phase === 'cancelling')
      return head.type === 'result' || head.type === 'error'
        ? answerOf({ type: 'error', id, state, resume: this.#resume }, wrongHandover)
        : answerOf({ type: 'stream', id, state });
    this.maxCredit = Math.max(this.maxCredit, head.awaits ?? 0); // a step waits for the reader
    if (head.type === 'result') return this.#divergence(head);
    if (head.type !== 'item') return { ...answer, head: { ...head, resume: undefined } };
    this.#asClient.add(encoded);
    this.#asServer.add(encoded);
    if (this.#asClient.count < this.#expected.received) return answerOf({ type: 'stream', id, state });
    if (untagged(this.#asClient.text) !== untagged(this.#expected.checksum)) {
      this.#observer.cancelRun();
      return this.#divergence(head);
    }
    this.#observer.onCaughtUp(this.#asServer);
    return answerOf({ type: 'stream', id, state, resume: this.#resume });
  }

  #onResume(resume: string): void {
    this.#resume = resume;
    if (!this.#isGuess || readResume(resume).prologue === undefined) return;
    this.#phase = 'cancelling';
    this.#observer.cancelRun();
  }

  #divergence({ id, state }: Answer): Received<Answer> {
    const { method, received } = this.#expected;
    return answerOf({ type: 'error', id, state, effect: true }, diverged(method, received));
  }
}

function answerOf(head: Answer, value?: unknown): Received<Answer> {
  return { head, value, encoded: undefined, cookie: undefined };
}
