import type { Message } from '@rserpool/pool-engine';
import type { SessionRequest } from '@rserpool/pool-engine/internal';
import { AsyncContext } from '@rserpool/runtime';
import { applicationMessage } from '../messages/application-message.ts';
import type { ApplicationMessage } from '../messages/application-message.ts';
import { checkOptions } from '../options/check-options.ts';
import { RSerPoolError } from '../rserpool-error.ts';
import { abortedError } from '../waiting.ts';
import type { Obstacle } from '../waiting.ts';
import { OverloadEscape } from './overload-escape.ts';
import type { Pool } from './overload-escape.ts';
import { RequestBacklog } from './request-backlog.ts';
import type { BackloggedRequest } from './request-backlog.ts';
import { requestGivenUp, requestRefused } from './session-errors.ts';
import type { SessionMode } from './session-mode.ts';
import { requestChecks } from './session-options.ts';
import type { RequestOptions } from './session-options.ts';

const defaultRequestTimeoutMs = 30_000;

/** What requests need from their `Session`. */
interface SessionParts {
  /** The pool, as messages name it. */
  readonly what: string;
  readonly mode: SessionMode;
  /** Throws if the session takes no request at present. */
  readonly checkUsable: () => void;
  /** Whether messages of `send` were sent. */
  readonly hasSent: () => boolean;
  /** Passes a reply to `deriveState`. @returns false if that has ended the session */
  readonly derive: (reply: Message, context: AsyncContext) => boolean;
  /** Why a request has no reply. */
  readonly obstacle: () => Obstacle;
  readonly onFailure: (thrown: unknown) => void;
}

/** The requests of one session, from their call until they are settled. */
export class SessionRequests {
  readonly #session: SessionParts;
  readonly #backlog: RequestBacklog;
  readonly #escape: OverloadEscape;

  constructor(pool: Pool, session: SessionParts) {
    this.#session = session;
    this.#backlog = new RequestBacklog(pool.host, session.hasSent);
    this.#escape = new OverloadEscape(pool, {
      isIdle: () => this.#isIdle,
      failover: () => session.mode.engine.failover(),
    });
  }

  get size(): number {
    return this.#backlog.size;
  }

  /** See `Session.request`. */
  async request(data: Uint8Array | string, options: RequestOptions): Promise<ApplicationMessage> {
    const { what, mode, checkUsable, obstacle, onFailure } = this.#session;
    const checked = checkOptions('request', options, requestChecks);
    const { timeoutMs, signal } = checked;
    checkUsable();
    if (signal?.aborted === true) throw abortedError(what, signal);
    const message = mode.outgoing(data, checked, 'request');
    // Commits come in order, so while the request waits, each one is of messages before it.
    const progressAtMs = timeoutMs === undefined ? () => mode.engine.timeoutRenewedAtMs : undefined;
    const kind = timeoutMs === undefined && !mode.repliesAreMessages ? 'patient-request' : 'request';
    const request = this.#backlog.add(kind, timeoutMs ?? defaultRequestTimeoutMs, progressAtMs);
    if (request === undefined) throw requestRefused(what, 'backlog', false);
    let cancel: (() => void) | undefined;
    try {
      cancel = mode.engine.request(this.#engineRequest(message, request));
      const wait = {
        what,
        timeoutMs: request.timeoutMs,
        progressAtMs,
        signal,
        obstacle,
        explainAfterMs: Infinity,
      };
      return applicationMessage(await mode.waitForReply(request.reply, cancel, wait));
    } catch (thrown) {
      onFailure(thrown);
      const error = RSerPoolError.from(thrown);
      this.#backlog.onFailure(request, error);
      throw error;
    } finally {
      cancel?.();
      this.#backlog.remove(request);
    }
  }

  rejectAll(error: RSerPoolError): void {
    this.#backlog.rejectAll(error);
  }

  get #isIdle(): boolean {
    const { mode, hasSent } = this.#session;
    if (this.size > 0) return false;
    return mode.repliesAreMessages ? !hasSent() : mode.engine.state.messagesQueued === 0;
  }

  #engineRequest(message: Message, request: BackloggedRequest): SessionRequest {
    const { what, mode, derive } = this.#session;
    const { reply } = request;
    const callerContext = AsyncContext.capture();
    return {
      message,
      terms: request,
      onReply: (answer) => {
        this.#backlog.onAnswer(request);
        if (answer === undefined) reply.reject(requestGivenUp(what));
        // A committed request is in the state, so it resolves even if `deriveState` has ended the session.
        else if (derive(answer, callerContext) || !mode.repliesAreMessages) reply.resolve(answer);
      },
      isTooLate: () => this.#backlog.refusesAtItsTurn(request),
      onRefused: (reason, wasSentBefore) => {
        reply.reject(requestRefused(what, reason, wasSentBefore));
        this.#backlog.remove(request);
        if (reason !== 'backlog') this.#escape.onRefusal();
      },
      onSendError: (thrown) => reply.reject(RSerPoolError.from(thrown)),
    };
  }
}
