import type { FailoverReason, PoolElementParameter, PoolUser, Session } from '@rserpool/pool';
import { NotReadyReason } from '@rserpool/wire';
import {
  Conversation,
  ConversationEnd,
  elementMessage,
  formatVersion,
  maxKeepMs,
  wrongVersionText,
} from '../conversation.ts';
import type { ElementMessage } from '../conversation.ts';
import { onlyOwner, readOwnerKey } from '../owner-key.ts';
import { ourHost } from '../rsplib/greeting.ts';

export const defaultKeepMs = 10_000;
/** An element that cannot be reached for this time is gone. */
const deadlineMs = 10_000;
/** Elements give a sign of life every two seconds, so a shorter silence says nothing. */
const leastSilenceMs = 5_000;
/** Silence is counted in such steps and not by the clock, so that the time in which this process was stopped does not count. */
const silenceStepMs = 250;

export interface SessionOptions {
  readonly pool: string;
  /** An element that sends nothing for this time while others answer is lost, and its job runs elsewhere. Default {@link defaultKeepMs}. */
  readonly keepMs?: number | undefined;
  /** Slots that a job takes. Default 1. */
  readonly cpus?: number | undefined;
  readonly signal: AbortSignal;
}

/** What an element has said: it has a slot, or it has none now, or it is out of reach, or it does not want this user. */
export type Turn = 'ready' | 'busy' | 'gone' | { readonly refusal: string };

/** A session that stays with one element: the run decides where jobs go, because it knows which machines have failed. */
export class ElementSession {
  readonly session: Session;
  readonly conversation: Conversation<ElementMessage>;
  readonly run: string;
  readonly transport: PoolElementParameter['userTransport'];
  readonly elementId: number;
  readonly #cpus: number;
  readonly #keepMs: number;
  /** Its address, until it has told its name. */
  host: string;
  /** Whether it runs RSPLIB, as its greeting says. */
  isRsplib = false;
  /** For the next job. */
  challenge = '';
  ownerKey: Uint8Array | undefined;
  /** Why the session has left the element. */
  reason: FailoverReason | undefined;
  /** Its job was given to another machine. */
  isOvertaken = false;
  #silence = { ms: 0, messagesReceived: 0 };
  #hasClaimed = false;
  #awaitsTurn = false;

  private constructor(
    session: Session,
    { elementId, userTransport }: PoolElementParameter,
    run: string,
    { cpus = 1, keepMs = defaultKeepMs }: SessionOptions,
  ) {
    this.session = session;
    this.conversation = new Conversation(session, elementMessage);
    this.run = run;
    this.transport = userTransport;
    this.elementId = elementId;
    this.#cpus = cpus;
    this.#keepMs = Math.max(keepMs, leastSilenceMs);
    this.host = 'addresses' in userTransport ? userTransport.addresses.join() : 'an element';
    session.on('open', (element) => {
      if (element.elementId !== elementId) session.abort(); // ours is gone, and this is another one
    });
    session.on('disconnect', ({ reason }) => {
      this.reason ??= reason;
      session.abort();
    });
    session.ignoreLosses();
    session.awaitReply(true);
    this.#countSilence();
  }

  /** @param run the same for all sessions of a run */
  static async open(
    user: PoolUser,
    element: PoolElementParameter,
    run: string,
    options: SessionOptions,
  ): Promise<ElementSession> {
    const { pool, signal } = options;
    const session = await user.newSession(
      pool,
      { commits: false, resend: false, silenceTimeoutMs: maxKeepMs, deadlineMs, signal },
      { first: element },
    );
    return new ElementSession(session, element, run, options);
  }

  /** Whether an element says anything to a new session in time. */
  static async greets(
    user: PoolUser,
    element: PoolElementParameter,
    withinMs: number,
    options: SessionOptions,
  ): Promise<boolean> {
    const probe = await ElementSession.open(user, element, '', options).catch(() => undefined); // the run is over
    if (probe === undefined) return false;
    const timer = setTimeout(() => probe.session.abort(), withinMs);
    const greets = await probe.conversation.receive().then(
      () => true,
      () => probe.hasLeftInOrder,
    );
    clearTimeout(timer);
    void probe.session.close();
    return greets;
  }

  /** How long it has waited for the element without any sign of life. */
  get silentMs(): number {
    return this.session.state.messagesReceived === this.#silence.messagesReceived ? this.#silence.ms : 0;
  }

  /** Ends the session because of its silence. */
  giveUp(): void {
    this.reason ??= 'silent';
    this.session.abort();
  }

  /** The session has ended in a way for which neither the element nor its job is to blame. */
  get hasLeftInOrder(): boolean {
    return this.reason === 'closed' || this.reason === 'rejected';
  }

  /** Waits until the element can take a job. @param onQueued that may take long */
  async nextTurn(onQueued: () => void = () => undefined): Promise<Turn> {
    this.#awaitsTurn = true;
    try {
      for (;;) {
        const heard = await this.#listen();
        const mustClaim = heard === 'claim' || (heard === 'ready' && this.#cpus > 1 && !this.#hasClaimed);
        if (mustClaim && this.isRsplib) return { refusal: this.lacks('--cpus') };
        if (mustClaim) {
          this.#hasClaimed = true;
          await this.conversation.sendControl({
            type: 'claim',
            version: formatVersion,
            run: this.run,
            slots: this.#cpus,
          });
        } else if (heard === 'queued') onQueued();
        else if (heard !== 'more') return heard;
      }
    } catch (thrown) {
      if (!(thrown instanceof ConversationEnd)) throw thrown;
      return this.hasLeftInOrder ? 'busy' : 'gone';
    } finally {
      this.#awaitsTurn = false;
    }
  }

  /** Why an element of RSPLIB cannot take jobs with this option. */
  lacks(option: string): string {
    return `it runs RSPLIB, which does not know ${option}`;
  }

  /** Without a job, nothing is lost with the session, so that it ends after `keepMs`. */
  #countSilence(): void {
    let lastAwaited: object | undefined;
    const timer = setInterval(() => {
      const [{ awaited }, { messagesReceived }] = [this.conversation, this.session.state];
      const isSilent =
        awaited !== undefined &&
        awaited === lastAwaited &&
        messagesReceived === this.#silence.messagesReceived;
      lastAwaited = awaited;
      this.#silence = { ms: isSilent ? this.#silence.ms + silenceStepMs : 0, messagesReceived };
      if (this.#awaitsTurn && this.silentMs >= this.#keepMs) this.giveUp();
    }, silenceStepMs).unref();
    this.session.once('close', () => clearInterval(timer));
  }

  async #listen(): Promise<Turn | 'claim' | 'queued' | 'more'> {
    const received = await this.conversation.receive();
    if (received.kind === 'control') return this.#hear(received.message);
    if (received.kind !== 'rsplib' || !('info' in received.message)) return 'gone';
    const { message, flags } = received;
    const host = ourHost(message.info);
    this.host = host ?? message.info;
    this.isRsplib = host === undefined;
    if (!this.isRsplib && flags < formatVersion)
      return { refusal: wrongVersionText('it', Math.max(1, flags)) };
    if (message.type === 'ready') return 'ready';
    if (host === undefined) return 'busy';
    return message.reason === NotReadyReason.full ? 'claim' : 'more';
  }

  #hear(message: ElementMessage): Turn | 'queued' {
    if (message.type === 'queued') return 'queued';
    if (message.type === 'released') return 'busy';
    if (message.type === 'refused') return { refusal: message.reason };
    if (message.type !== 'ready') return 'gone';
    this.host = message.host;
    if (message.version < formatVersion) return { refusal: wrongVersionText('it', message.version) };
    this.challenge = message.challenge;
    if (message.keyFile === undefined) return 'ready';
    // The element may have a temporary folder that only it sees, as with systemd's PrivateTmp.
    this.ownerKey =
      readOwnerKey(message.keyFile) ?? readOwnerKey(`/proc/${message.pid ?? 0}/root${message.keyFile}`);
    return this.ownerKey === undefined ? { refusal: onlyOwner } : 'ready';
  }
}
