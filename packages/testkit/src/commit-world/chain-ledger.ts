import type { Message } from '@rserpool/pool-engine';
import { decode, emptyChain, extended } from './chain.ts';
import type { Chain, Link, Reply } from './chain.ts';

/** What the manual says that an uncommitted message counts beside its data. */
const overheadBytes = 320;

export interface Entry {
  readonly link: Link;
  readonly message: Message;
  /** A message of `send` stays 'sent'. The other states are those of a request. */
  status: 'sent' | 'requested' | 'resolved' | 'withdrawn';
}

export interface LogLimits {
  readonly maxQueuedMessages: number;
  readonly maxQueuedBytes: number;
}

/** The oracle of one session. It knows what the application has sent and was told, and nothing of the engine's log. */
export class ChainLedger {
  readonly entries: Entry[] = [];
  readonly #replies: Reply[] = [];
  readonly #violation: (invariant: string, what: string) => never;

  constructor(violation: (invariant: string, what: string) => never) {
    this.#violation = violation;
  }

  /** The application's loop has read a reply. */
  onReply({ data }: Message): void {
    this.#replies.push(decode(data) as Reply);
  }

  onResolved(entry: Entry, { data }: Message): void {
    const { id, replyBytes } = entry.link;
    const reply = data.length === 0 ? undefined : (decode(data) as Reply);
    if (entry.status !== 'requested' || reply?.id !== (replyBytes > 0 ? id : undefined))
      this.#violation(
        'requests-get-own-reply',
        `request ${id} (${entry.status}) got ${JSON.stringify(reply)}`,
      );
    entry.status = 'resolved';
    if (reply !== undefined) this.#replies.push(reply);
  }

  /** The engine lets the sender continue, so the writes that its state lacks must be below the limits. */
  checkRoom(state: Chain, { maxQueuedMessages, maxQueuedBytes }: LogLimits): void {
    const kept = this.entries
      .slice(state.lastId)
      .filter(({ link, status }) => link.kind === 'write' && status !== 'withdrawn');
    const sizeBytes = kept.reduce((sum, { message }) => sum + message.data.length + overheadBytes, 0);
    if (kept.length >= maxQueuedMessages || sizeBytes >= maxQueuedBytes)
      this.#violation('log-is-bounded', `${kept.length} messages of ${sizeBytes} bytes are uncommitted`);
  }

  /** Checks the final state, and all replies and results. @returns how many messages and requests were committed, and how many were not */
  checkEnd(state: Chain, undelivered: readonly Message[]): { committed: number; uncommitted: number } {
    const entries = this.entries.filter(({ status }) => status !== 'withdrawn');
    const uncommitted = undelivered.length + entries.filter(({ status }) => status === 'requested').length;
    const rest = entries.splice(entries.length - uncommitted);
    this.#expect(
      'undelivered-is-the-rest',
      undelivered.map(({ data }) => (decode(data) as Link).id),
      rest.filter(({ status }) => status !== 'requested').map(({ link }) => link.id),
    );
    let chain = emptyChain;
    const replies: Reply[] = [];
    for (const { link } of entries) {
      chain = extended(chain, link);
      if (link.replyBytes > 0) replies.push({ id: link.id, hash: chain.hash });
      if (link.job === undefined) continue;
      // Only the last job may be unfinished, and then its state says which results the client has got.
      const isCurrent = link.id === state.lastId && link === entries.at(-1)?.link;
      const resultsLeft = isCurrent ? (state.job?.resultsLeft ?? 0) : 0;
      for (let left = link.job.resultsLeft - 1; left >= resultsLeft; left--)
        replies.push({ id: link.id, hash: chain.hash, resultsLeft: left });
      chain = { ...chain, job: { ...link.job, resultsLeft } };
    }
    this.#expect('state-has-each-message-once', state, chain);
    this.#expect('replies-come-once', this.#replies, replies);
    return { committed: entries.length, uncommitted };
  }

  #expect(invariant: string, actual: object, expected: object): void {
    const [got, wanted] = [JSON.stringify(actual), JSON.stringify(expected)];
    if (got !== wanted) this.#violation(invariant, `expected ${wanted}, got ${got}`);
  }
}
