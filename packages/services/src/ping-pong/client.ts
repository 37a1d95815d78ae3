import { EventEmitter } from 'node:events';
import { type PoolUser, RSerPoolError, type Session, type SessionOptions } from '@rserpool/pool';
import { decodePingPong, encodePingPong, pingPongPpid } from '@rserpool/wire';
import { followCommits } from '../follow-commits.ts';
import { type PingAnswer, type PingFailover, PingLedger, type PingSummary } from './ping-ledger.ts';
import { pingPongPool } from './service.ts';

export interface PingPongClientOptions {
  readonly user: PoolUser;
  /** Default: {@link pingPongPool}. */
  readonly pool?: string;
  /** Time between two pings. Default 500, as in RSPLIB. */
  readonly intervalMs?: number;
  /** Number of pings. Default: no limit, until `stop` is called. */
  readonly count?: number;
  /** Switch to another element after this long without a reply to a ping. Default 2,000. */
  readonly silenceTimeoutMs?: number;
  /** How long to wait for outstanding replies at the end. Then the remaining pings count as lost. Default 10,000. */
  readonly lastAnswerTimeoutMs?: number;
  /** Payload of each ping. Default 0. */
  readonly dataBytes?: number;
  /** Other options of the session. */
  readonly session?: Omit<
    SessionOptions,
    'resend' | 'commits' | 'commitTimeoutMs' | 'from' | 'silenceTimeoutMs' | 'signal'
  >;
}

export interface PingPongClientEvents {
  /** The first element is connected. */
  open: [elementId: number];
  /** A new ping counts as sent, although it may have to wait for an element. */
  ping: [];
  answer: [answer: PingAnswer];
  /** The session has lost its element. Pings wait until it has another one. */
  disconnect: [elementId: number, reason: string];
  failover: [failover: PingFailover];
}

/** The result of a run. */
export interface PingRun extends PingSummary {
  /** The network paths to the last element. */
  readonly paths: Session['paths'];
  /** The error that ended the session early. */
  readonly error: RSerPoolError | undefined;
}

/** Sends pings over one session with a pool, and checks that none is lost even if elements die. */
export class PingPongClient extends EventEmitter<PingPongClientEvents> {
  readonly #options: PingPongClientOptions;
  #ledger = new PingLedger();
  readonly #data: Uint8Array;
  readonly #opening = new AbortController();
  readonly #stopping = new AbortController();
  #elementId = 0;
  #isOpen = false;
  /** Pings that the current element has yet to be sent, oldest first. */
  #unsent: bigint[] = [];
  #isTransmitting = false;
  #onAnswered: () => void = () => undefined;

  constructor(options: PingPongClientOptions) {
    super();
    this.#options = options;
    this.#data = new Uint8Array(options.dataBytes ?? 0);
  }

  /** The statistics so far. */
  get summary(): PingSummary {
    return this.#ledger.summary();
  }

  /** Stops sending. `run` ends after the last reply, or after `lastAnswerTimeoutMs`. If the session is not open yet, `run` fails. */
  stop(): void {
    if (!this.#isOpen) this.#opening.abort(); // once the session is open, this would abort it
    this.#stopping.abort();
  }

  /**
   * Opens the session, sends the pings, and waits for the replies.
   * @throws RSerPoolError if the session cannot be opened
   */
  run(): Promise<PingRun> {
    return followCommits(
      (commits) => this.#open(commits),
      (session, commits) => this.#ping(session, commits),
    );
  }

  async #ping(session: Session, commits: boolean): Promise<PingRun> {
    this.#isOpen = true;
    this.#ledger = new PingLedger();
    this.#unsent = [];
    this.#follow(session, commits);
    const ended = this.#receive(session);
    await Promise.race([this.#send(session), ended]);
    await Promise.race([this.#allAnswered(), ended]);
    const { paths } = session;
    await session.close();
    return { ...this.#ledger.summary(), paths, error: await ended };
  }

  #open(commits: boolean): Promise<Session> {
    this.#isOpen = false;
    const { user, pool = pingPongPool, session, silenceTimeoutMs = 2_000 } = this.#options;
    // The signal only serves `stop`, and must not make the client wait for ever.
    const patience = session?.deadlineMs === undefined ? { timeoutMs: 5_000, waitForPool: false } : {};
    return user.openSession(pool, {
      ...(commits ? { commitTimeoutMs: silenceTimeoutMs } : { commits, resend: false }),
      ...patience,
      ...session,
      silenceTimeoutMs,
      signal: this.#opening.signal,
    });
  }

  #follow(session: Session, commits: boolean): void {
    session.ignoreLosses();
    this.#elementId = session.state.element?.elementId ?? 0;
    session.on('disconnect', ({ from, reason }) => this.emit('disconnect', from.elementId, reason));
    session.on('failover', ({ from, to, reason, tookMs }) => {
      this.#elementId = to.elementId;
      const failover = {
        fromElementId: from.elementId,
        toElementId: to.elementId,
        reason,
        durationMs: tookMs,
      };
      this.#ledger.failover(failover);
      const unanswered = [...this.#ledger.resend()];
      if (!commits) this.#unsent = unanswered; // with commits, the session resends them
      void this.#transmit(session);
      this.emit('failover', failover);
    });
    this.emit('open', this.#elementId);
  }

  /** Resolves when the last ping was sent, or after `stop`. */
  async #send(session: Session): Promise<void> {
    const { intervalMs = 500, count = Infinity } = this.#options;
    const { signal } = this.#stopping;
    await new Promise<void>((resolve) => {
      const timer = setInterval(() => next(), intervalMs);
      const end = (): void => {
        clearInterval(timer);
        resolve();
      };
      const next = (): void => {
        this.#unsent.push(this.#ledger.send(performance.now()));
        this.emit('ping');
        void this.#transmit(session);
        if (this.#ledger.sentCount >= count) end();
      };
      signal.addEventListener('abort', end, { once: true });
      session.once('close', end);
      if (signal.aborted || count < 1) end();
      else next();
    });
  }

  /**
   * Sends only while an element has room. The session would queue any other ping for the next element, which would get it twice, because a
   * failover sends all unanswered pings again.
   */
  async #transmit(session: Session): Promise<void> {
    if (this.#isTransmitting) return;
    this.#isTransmitting = true;
    while (session.state.element !== undefined) {
      const messageNumber = this.#unsent.shift();
      if (messageNumber === undefined) break;
      const ping = encodePingPong({ type: 'ping', messageNumber, data: this.#data });
      session.awaitReply(true);
      // Sending fails only if the session has ended, which `#receive` reports.
      await session.send(ping, { payloadProtocolId: pingPongPpid }).catch(() => undefined);
    }
    this.#isTransmitting = false;
  }

  /** Resolves at the end of the session, with the error if there was one. */
  async #receive(session: Session): Promise<RSerPoolError | undefined> {
    try {
      for await (const message of session) {
        const decoded = decodePingPong(message.data);
        if (!decoded.ok || decoded.message.type !== 'pong') continue;
        const answer = this.#ledger.answer(decoded.message, this.#elementId, performance.now());
        if (this.#ledger.waitingCount === 0) {
          session.awaitReply(false);
          this.#onAnswered();
        }
        if (answer !== undefined) this.emit('answer', answer);
      }
      return undefined;
    } catch (error) {
      return RSerPoolError.from(error);
    }
  }

  async #allAnswered(): Promise<void> {
    if (this.#ledger.waitingCount === 0) return;
    const { lastAnswerTimeoutMs = 10_000 } = this.#options;
    await new Promise<void>((resolve) => {
      const timer = setTimeout(resolve, lastAnswerTimeoutMs);
      this.#onAnswered = () => {
        clearTimeout(timer);
        resolve();
      };
    });
  }
}
