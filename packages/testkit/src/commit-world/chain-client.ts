import type { SessionClosed } from '@rserpool/pool-engine';
import { CommitSessionEngine } from '@rserpool/pool-engine/internal';
import { poolHandle } from '@rserpool/wire';
import type { UserProcess } from '@rserpool/virtual-network';
import type { Draw } from '../mixed-world/draw.ts';
import { ChainLedger } from './chain-ledger.ts';
import type { Entry, LogLimits } from './chain-ledger.ts';
import { decode, emptyChain, encode, noteProtocolId } from './chain.ts';
import type { Chain, CommitCounts, Link } from './chain.ts';

export const chainPool = 'chains';

/** Above the transports' send buffers. */
const largeReplyBytes = 70_000;

/** One in this many sessions ends with a fatal message, unless it is calm. */
const fatalSessionPeriod = 10;

const optionsOf = {
  /** Must deliver everything, whatever happens. */
  patient: { maxDeliveryAttempts: Infinity, commitTimeoutMs: Infinity },
  /** May give up. It also aborts, and sends poison. */
  impatient: { maxDeliveryAttempts: 2, commitTimeoutMs: 1_500, silenceTimeoutMs: 2_000 },
  /** Causes no failover itself, and must deliver everything although it tolerates no failure. */
  calm: { maxDeliveryAttempts: 1, commitTimeoutMs: 5_000 },
} as const;

export type ClientKind = keyof typeof optionsOf;

interface ChainClientOptions {
  readonly kind: ClientKind;
  readonly draw: Draw;
  readonly counts: CommitCounts;
  readonly onEnd: () => void;
}

/** Opens a session, sends random messages and requests with backpressure, and closes it without waiting for replies. */
export class ChainClient {
  readonly #name: string;
  readonly #user: UserProcess;
  readonly #options: ChainClientOptions;
  readonly #engine: CommitSessionEngine;
  readonly #ledger = new ChainLedger((invariant, what) => this.violation(invariant, what));
  readonly #plan: ReturnType<typeof planOf>;
  /** The id of the session's last message, if that is fatal. */
  readonly #fatalId: number | undefined;
  /** The id of the message whose job completes the session. The client then never closes, and its later messages cross the completion. */
  readonly #lastJobId: number | undefined;

  constructor(user: UserProcess, options: ChainClientOptions) {
    const { kind, draw, counts } = options;
    this.#name = `${kind} session ${++counts.sessions} of ${user.name}`;
    this.#user = user;
    this.#options = options;
    this.#plan = planOf(draw);
    const endsFatally = kind !== 'calm' && counts.sessions % fatalSessionPeriod === 0;
    this.#fatalId = endsFatally ? this.#plan.messageCount : undefined;
    const { messageCount } = this.#plan;
    const isCompleted = !endsFatally && messageCount > 0 && draw.chance(0.25);
    this.#lastJobId = isCompleted ? Math.max(1, messageCount - draw.integer(0, 3)) : undefined;
    const ignore = (): void => undefined;
    this.#engine = new CommitSessionEngine(
      {
        host: user.host,
        poolHandle: poolHandle(chainPool),
        selector: user.engine,
        connectElement: user.newConnector(),
        connectTimeoutMs: 800,
        ...optionsOf[kind],
        ...this.#plan.limits,
      },
      {
        onMessage: (message) => {
          if (message.payloadProtocolId !== noteProtocolId) this.#ledger.onReply(message);
        },
        onFailover: () => {
          counts.failovers++;
          if (this.#engine.state.phase === 'closing') counts.failoversInClose++;
        },
        onWritable: () => this.#onRoom(),
        onClosed: (event) => this.#onClosed(event),
        onOpen: ignore,
        onResumed: ignore,
        onCookie: ignore,
        onCookieRejected: ignore,
      },
    );
    this.#engine.open();
    this.#continue();
    if (kind !== 'calm') this.#planInterruptions();
  }

  violation(invariant: string, what: string): never {
    return this.#user.world.violation(invariant, `${this.#name}: ${what}`);
  }

  /** The servers use plain cookies. */
  get #state(): Chain {
    const { cookie } = this.#engine.cookie;
    return cookie === undefined ? emptyChain : (decode(cookie) as Chain);
  }

  #later(meanMs: number, act: () => void): void {
    this.#user.host.setTimer(this.#options.draw.exponential(meanMs), act);
  }

  #planInterruptions(): void {
    const { kind, draw } = this.#options;
    if (draw.chance(0.2)) this.#later(1_000, () => this.#engine.failover());
    if (kind === 'impatient' && draw.chance(0.3)) this.#later(1_000, () => this.#engine.abort());
    if (draw.chance(0.2))
      this.#later(1_000, () => {
        this.#engine.pause();
        this.#later(1_000, () => this.#engine.resume());
      });
  }

  #onRoom(): void {
    this.#ledger.checkRoom(this.#state, this.#plan.limits);
    this.#continue();
  }

  #continue(): void {
    this.#later(this.#plan.meanPauseMs, () => {
      const { phase } = this.#engine.state;
      if (phase === 'closing' || phase === 'closed') return;
      const id = this.#ledger.entries.length + 1;
      if (id > this.#plan.messageCount) {
        if (this.#lastJobId === undefined) this.#engine.close();
      } else if (id !== this.#lastJobId && this.#options.draw.chance(this.#plan.requestShare))
        this.#request();
      else if (this.#engine.send(this.#newEntry('sent').message) === 'sent') this.#onRoom();
      else this.#options.counts.fullLogs++;
    });
  }

  #request(): void {
    const { kind, draw, counts } = this.#options;
    const entry = this.#newEntry('requested');
    const withdraw = this.#engine.request({
      message: entry.message,
      onReply: (reply) =>
        this.#ledger.onResolved(entry, reply ?? this.violation('requests-get-own-reply', 'no reply')),
    });
    this.#continue();
    if (kind === 'calm' || !draw.chance(0.05)) return;
    this.#later(200, () => {
      if (entry.status === 'requested') {
        entry.status = 'withdrawn';
        counts.withdrawn++;
      }
      withdraw();
    });
  }

  #newEntry(status: Entry['status']): Entry {
    const { kind, draw, counts } = this.#options;
    const { batchSize, replyShare, maxMessageBytes } = this.#plan;
    const isPoison = kind === 'impatient' && draw.chance(0.003);
    const replyBytes = draw.chance(0.02) ? largeReplyBytes : 1;
    const id = this.#ledger.entries.length + 1;
    const drawnKind = isPoison ? 'poison' : draw.oneOf('write', 'write', 'write', 'read');
    const isLast = id === this.#lastJobId;
    const hasJob = isLast || (id !== this.#fatalId && drawnKind === 'write' && draw.chance(0.03));
    const link: Link = {
      id,
      kind: id === this.#fatalId ? 'fatal' : drawnKind,
      ...(hasJob && { kind: 'write', job: { resultsLeft: draw.integer(0, 12), isLast } }),
      batchSize,
      replyBytes: draw.chance(replyShare) ? replyBytes : 0,
    };
    if (link.replyBytes === largeReplyBytes) counts.largeReplies++;
    const entry = { link, message: encode(link, draw.small(0, maxMessageBytes, 3)), status };
    this.#ledger.entries.push(entry);
    return entry;
  }

  #onClosed({ code, failure, undelivered, isComplete }: SessionClosed): void {
    const { kind, counts, onEnd } = this.#options;
    const { committed, uncommitted } = this.#ledger.checkEnd(this.#state, undelivered);
    const isAllowed = code === 'closed' ? uncommitted === 0 : kind === 'impatient';
    if (isComplete === true) this.#checkCompletion();
    else if (code === 'session-failed') this.#checkFailure(failure, uncommitted);
    else if (!isAllowed)
      this.violation('all-is-delivered', `it ended as '${code}' with ${uncommitted} uncommitted messages`);
    counts.committed += committed;
    counts.undelivered += undelivered.length;
    if (code === 'session-failed') counts.failedSessions++;
    else if (code !== 'closed' && code !== 'aborted') counts.givenUp++;
    onEnd();
  }

  #checkCompletion(): void {
    const { job } = this.#state;
    if (job?.isLast !== true || job.resultsLeft > 0)
      this.violation('completion-follows-results', `it was completed with the job ${JSON.stringify(job)}`);
    this.#options.counts.completedSessions++;
  }

  /** The server has committed all messages before the fatal one. */
  #checkFailure(failure: SessionClosed['failure'], uncommitted: number): void {
    if (failure?.message === String(this.#fatalId) && uncommitted <= 1) return;
    this.violation(
      'failure-follows-commits',
      `it got ${JSON.stringify(failure)} with ${uncommitted} uncommitted messages`,
    );
  }
}

function planOf(draw: Draw) {
  const batchSize = draw.oneOf(1, 1, 3, 20);
  const maxMessageBytes = draw.oneOf(100, 100, 100, 8_000);
  // A batch must fit into the log.
  const limits: LogLimits = {
    maxQueuedMessages: draw.oneOf(Infinity, Infinity, batchSize, 3 * batchSize),
    maxQueuedBytes: draw.oneOf(Infinity, 2 * batchSize * (maxMessageBytes + 400)),
  };
  return {
    batchSize,
    maxMessageBytes,
    limits,
    messageCount: draw.integer(0, 100),
    meanPauseMs: draw.oneOf(0, 5, 30),
    requestShare: draw.oneOf(0, 0, 0.2, 1),
    replyShare: draw.oneOf(0, 0.1, 1 / batchSize),
  };
}
