// After a failover, the next server compares the items of its run with the client's checksum. A server of version 1 compares nothing, and
// one before version 5 cannot compute a checksum over words. Such a server is asked to send the items again, and the client compares them.
import { diverged } from '../call-failures.ts';
import type { Answer, CallHead, Received } from '../call-messages.ts';
import { versionWith } from '../call-versions.ts';
import { ItemChecksum, hasWordsTag } from '../item-checksum.ts';
import { readResume } from '../server/resume.ts';

export interface ReplayObserver {
  /** All items were the same. The client continues with this checksum, which is the server's. */
  onCaughtUp(items: ItemChecksum): void;
  /** An item differs, and the handler is still running. */
  onDiverged(): void;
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
  return start < head.received
    ? { type: 'replay', head: { ...head, received: start, checksum: untagged(checkpoint?.checksum) } }
    : { type: 'continue', head: { ...head, checksum: untagged(head.checksum) } };
}

function untagged(checksum: string | undefined): string | undefined {
  return checksum && new ItemChecksum('bytes', 0, checksum).text;
}

/** Compares the items that a server sends again with those that the reader has. */
export class ItemReplay {
  readonly #expected: CallHead;
  readonly #observer: ReplayObserver;
  /** The replayed items, hashed as the reader's were, and as this server does. */
  readonly #asClient: ItemChecksum;
  readonly #asServer: ItemChecksum;
  /** The server's latest `resume`. It fits the server's checksum, so the client gets both together. */
  #resume: string | undefined;

  /** @param expected the head with the reader's position @param sent the head that the server got instead */
  constructor(expected: CallHead, sent: CallHead, observer: ReplayObserver) {
    const algorithm = hasWordsTag(expected.checksum) ? 'words' : 'bytes';
    this.#expected = expected;
    this.#observer = observer;
    this.#asClient = new ItemChecksum(algorithm, sent.received, sent.checksum);
    this.#asServer = new ItemChecksum('bytes', sent.received, sent.checksum);
  }

  /** @returns what a server that compares the items itself would have answered */
  translate(answer: Received<Answer>): Received<Answer> {
    const { head, encoded } = answer;
    this.#resume = head.resume ?? this.#resume;
    if (head.type === 'result') return this.#divergence(head);
    if (head.type !== 'item') return { ...answer, head: { ...head, resume: undefined } };
    const { id, state } = head;
    this.#asClient.add(encoded);
    this.#asServer.add(encoded);
    if (this.#asClient.count < this.#expected.received) return answerOf({ type: 'stream', id, state });
    if (untagged(this.#asClient.text) !== untagged(this.#expected.checksum)) {
      this.#observer.onDiverged();
      return this.#divergence(head);
    }
    this.#observer.onCaughtUp(this.#asServer);
    return answerOf({ type: 'stream', id, state, resume: this.#resume });
  }

  #divergence({ id, state }: Answer): Received<Answer> {
    const { method, received } = this.#expected;
    return answerOf({ type: 'error', id, state, effect: true }, diverged(method, received));
  }
}

function answerOf(head: Answer, value?: unknown): Received<Answer> {
  return { head, value, encoded: undefined, cookie: undefined };
}
