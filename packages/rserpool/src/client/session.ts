// Longer than most files, because it is one public class with its options and events, whose comments are the API reference.
import { EventEmitter } from 'node:events';
import { SessionEngine } from '@rserpool/core';
import type {
  NetworkPath,
  FailoverCompleted,
  FailoverStarted,
  Host,
  Message,
  ReadableParts,
  SessionClosed,
  SessionElement,
  SessionEngineOptions,
  SessionHandler,
  SessionState,
} from '@rserpool/core';
import { AsyncContext } from '@rserpool/transport';
import type { IncomingQueue } from '@rserpool/transport';
import { applicationMessage, incomingMessages, outgoingMessage } from '../messages/application-message.ts';
import type { ApplicationMessage, SendOptions } from '../messages/application-message.ts';
import {
  abortSignal,
  callback,
  checkOptions,
  flag,
  integer,
  milliseconds,
  number,
  optionSet,
  uint32,
} from '../options/check-options.ts';
import type { Checks, OrUndefined } from '../options/check-options.ts';
import { deferred, obstacleError, waitFor } from '../waiting.ts';
import type { Deferred, Obstacle } from '../waiting.ts';
import type { ElementAttempts } from './element-attempts.ts';
import { ErrorCode, RSerPoolError } from '../rserpool-error.ts';
import { SendQueue } from '../messages/send-queue.ts';
import { copyOfParts, fillInDerived } from '../messages/state-parts.ts';
import type { DeriveState } from '../messages/state-parts.ts';

/** How a session behaves; every time in milliseconds. */
export interface SessionOptions extends OrUndefined<
  Pick<
    SessionEngineOptions,
    | 'connectTimeoutMs'
    | 'deadlineMs'
    | 'silenceTimeoutMs'
    | 'retryDelayMs'
    | 'avoidFailedElementMs'
    | 'maxQueuedMessages'
    | 'maxQueuedBytes'
    | 'resend'
    | 'maxDeliveryAttempts'
  >
> {
  /**
   * Opening the session fails if no server is connected after this time. Default: `deadlineMs` if that is set, no limit if `signal` is set,
   * and else 5,000.
   */
  readonly timeoutMs?: number | undefined;
  /**
   * If the pool is unknown, waits up to `timeoutMs` for its first server. Set it for clients that may start before their servers. Default:
   * true if `deadlineMs` or `signal` is set; otherwise an unknown pool is an error at once.
   */
  readonly waitForPool?: boolean | undefined;
  /**
   * For a state that the server saves in parts: gets each received message, and returns the new public part, or `undefined` to keep it. If
   * the function throws, the session ends with that error. Default: none.
   */
  readonly deriveState?: DeriveState | undefined;
  /** Gives up opening the session, or aborts the session once it is open. Default: none. */
  readonly signal?: AbortSignal | undefined;
}

export const sessionChecks: Checks<SessionOptions> = {
  connectTimeoutMs: milliseconds,
  deadlineMs: milliseconds,
  silenceTimeoutMs: milliseconds,
  retryDelayMs: optionSet({ min: milliseconds, max: milliseconds }, ['min', 'max']),
  avoidFailedElementMs: milliseconds,
  maxQueuedMessages: number(1),
  maxQueuedBytes: number(1),
  resend: flag,
  maxDeliveryAttempts: number(1),
  timeoutMs: milliseconds,
  waitForPool: flag,
  deriveState: callback,
  signal: abortSignal,
};

/** Options of {@link Session.request}. */
export interface RequestOptions extends OrUndefined<SendOptions> {
  /**
   * The request fails if no reply has arrived after this time, which includes waiting for earlier requests. Default: 30,000, which leaves
   * time to notice a dead host and to ask the next server.
   */
  readonly timeoutMs?: number | undefined;
  /** Gives up the request. As after a timeout, the session then moves to another server. Default: none. */
  readonly signal?: AbortSignal | undefined;
}

const requestChecks: Checks<RequestOptions> = {
  timeoutMs: milliseconds,
  signal: abortSignal,
  payloadProtocolId: uint32,
  streamId: integer(0, 0xffff),
};

/** What happens to a session, for the pool user. */
export interface SessionEvents {
  /** The first element is connected. */
  open: [element: SessionElement];
  /** The session has left its element and is looking for another one. The event lists undelivered messages. */
  disconnect: [event: FailoverStarted];
  /** Another element is connected and has received the saved state and all waiting messages. */
  failover: [event: FailoverCompleted];
  /** The element has saved its state with us; the argument is its size in bytes. */
  cookie: [sizeBytes: number];
  /** The session is over: it was closed or aborted, or no element was found before the deadline. */
  close: [event: SessionClosed];
}

/** How a session finds elements. */
type Attempts = Pick<ElementAttempts, 'what' | 'selector' | 'connect' | 'found' | 'obstacle'>;

const defaultRequestTimeoutMs = 30_000;

/**
 * A session with a pool. If its element fails, it continues at another one. Use {@link request} for services that answer each
 * message with one message, else {@link send} and `for await`. In terms of RFC 5352 a session sends to a pool handle (section
 * 6.5.1), receives (section 6.6), and reports undelivered messages by the event 'disconnect' (section 6.7).
 */
export class Session extends EventEmitter<SessionEvents> implements AsyncIterable<ApplicationMessage> {
  readonly #engine: SessionEngine;
  readonly #incoming: IncomingQueue<ApplicationMessage>;
  readonly #sending: SendQueue;
  readonly #opened: Promise<void>;
  readonly #closed: Promise<void>;
  /** The async context in which the session was opened, for its listeners. */
  readonly #context = AsyncContext.capture();
  readonly #host: Host;
  readonly #attempts: Attempts;
  /** Messages other than requests were sent. Only the application knows which of them still lack an answer. */
  #hasSent = false;
  /** Requests that wait for their replies. */
  readonly #requests = new Set<Deferred<Message>>();
  /** A `for await` loop is reading the session. */
  #iterating = false;
  /** Why no further request can be answered. */
  #end: RSerPoolError | undefined;
  readonly #deriveState: DeriveState | undefined;
  /** Why the session has aborted itself. */
  #failure: RSerPoolError | undefined;
  #layer: SessionHandler | undefined;

  /** Use {@link PoolUser.openSession}. @internal */
  constructor(
    options: Omit<SessionEngineOptions, 'selector' | 'connectElement'> & Pick<SessionOptions, 'deriveState'>,
    attempts: Attempts,
    signal: AbortSignal | undefined,
  ) {
    super();
    const opened = deferred();
    const closed = deferred();
    this.#host = options.host;
    this.#attempts = attempts;
    this.#deriveState = options.deriveState;
    this.#opened = opened.promise;
    this.#closed = closed.promise;
    this.#opened.catch(() => undefined); // callers that wait for it get the error; everybody else gets 'close'
    const { selector, connect: connectElement } = attempts;
    this.#engine = new SessionEngine(
      { ...options, selector, connectElement },
      this.#handler(opened, closed, signal),
    );
    this.#incoming = incomingMessages(this.#engine);
    this.#sending = new SendQueue((message) => this.#engine.send(message));
    const abort = (): void => this.#engine.abort();
    signal?.addEventListener('abort', abort, { once: true });
    void this.#closed.then(() => signal?.removeEventListener('abort', abort));
    this.#engine.open();
    if (signal?.aborted === true) abort();
  }

  /** Resolves when the first element is connected. */
  get opened(): Promise<void> {
    return this.#opened;
  }

  /**
   * Hands the session to an engine that stands on it, which gets all messages and everything else that happens from now on. @internal
   */
  carry(layer: SessionHandler): SessionEngine {
    this.#layer = layer;
    return this.#engine;
  }

  /** Why the session has no element yet. @internal */
  get obstacle(): Obstacle {
    return this.#attempts.obstacle;
  }

  /** The network paths to the element, with state, round trip and bytes. Empty with TCP and the kernel's SCTP. */
  get paths(): readonly NetworkPath[] {
    return this.#engine.paths;
  }

  /** A snapshot, with the connected element and counters. */
  get state(): SessionState {
    return this.#engine.state;
  }

  /** Copies of the parts of the state that a user can read; undefined unless the element has saved it in parts. */
  get stateParts(): ReadableParts | undefined {
    return copyOfParts(this.#engine.cookie.parts);
  }

  /**
   * Sends a message; resolves when there is room for more. Only a reply proves that the element has acted on it.
   * @throws RSerPoolError closed, or the reason why the session ended before it accepted the message
   */
  send(data: Uint8Array | string, options: SendOptions = {}): Promise<void> {
    this.#hasSent = true;
    return this.#sending.send(outgoingMessage(data, options));
  }

  /**
   * Sends a request and resolves with its reply, which is the next message that arrives. Use it for services that answer every
   * message with one message, and do not {@link send} on the same session: replies do not say what they answer. Several requests
   * at once are sent one after the other, each when the previous one has been answered.
   *
   * If the element fails before it replies, the next element gets the request, whatever `resend` says; after
   * `maxDeliveryAttempts` elements it is given up. So an element may see a request that another one has already carried out.
   *
   * A request that times out or is aborted also leaves its element, so that a late reply is never taken for that of the next
   * request. The session continues at another element.
   * @throws RSerPoolError timeout, aborted, closed, no-element, invalid-argument; in-use while a `for await` loop reads the session
   */
  async request(data: Uint8Array | string, options: RequestOptions = {}): Promise<ApplicationMessage> {
    const { what } = this.#attempts;
    const {
      timeoutMs = defaultRequestTimeoutMs,
      signal,
      ...sendOptions
    } = checkOptions('request', options, requestChecks);
    if (this.#end !== undefined) throw this.#end;
    if (this.#iterating) throw inUse(what, 'a `for await` loop reads this session and would take the reply');
    const callerContext = AsyncContext.capture();
    const reply = deferred<Message>();
    const onReply = (message: Message | undefined): void => {
      if (message === undefined)
        reply.reject(new RSerPoolError(ErrorCode.noElement, `${what}: every server failed on the request`));
      else if (this.#derive(message, callerContext)) reply.resolve(message);
    };
    let cancel: (() => void) | undefined;
    this.#requests.add(reply);
    try {
      cancel = this.#engine.request({ message: outgoingMessage(data, sendOptions), onReply });
      const wait = { what, timeoutMs, signal, obstacle: () => this.#noReply(), explainAfterMs: Infinity };
      return applicationMessage(await waitFor(this.#host, reply.promise, wait));
    } catch (thrown) {
      throw RSerPoolError.from(thrown);
    } finally {
      cancel?.();
      this.#requests.delete(reply);
    }
  }

  /** Tells whether a reply to a sent message is due, so that `silenceTimeoutMs` applies. Requests do this themselves. */
  awaitReply(awaiting: boolean): void {
    this.#engine.awaitReply(awaiting);
  }

  /** Leaves the element and continues at another one. */
  failover(): void {
    this.#engine.failover();
  }

  /** Delivers what was sent, then ends. Requests without a reply are rejected. */
  close(): Promise<void> {
    this.#engine.close();
    this.#endRequests();
    return this.#closed;
  }

  /** Ends the session at once. */
  abort(): void {
    this.#engine.abort();
  }

  /** Messages in order. The loop ends when the session is closed, and throws an RSerPoolError when it fails. */
  [Symbol.asyncIterator](): AsyncIterator<ApplicationMessage, undefined> {
    return {
      next: () => {
        if (this.#requests.size > 0)
          return Promise.reject(inUse(this.#attempts.what, 'a request waits for the next message'));
        this.#iterating = true;
        return this.#incoming.next();
      },
      return: () => {
        this.#iterating = false;
        return Promise.resolve({ done: true, value: undefined });
      },
    };
  }

  /** What the engine tells, for the application and for the layer on this session. */
  #handler(opened: Deferred<void>, closed: Deferred<void>, signal: AbortSignal | undefined): SessionHandler {
    let resumed = deferred();
    return {
      onOpen: (element) => {
        this.#attempts.found();
        opened.resolve();
        this.#layer?.onOpen(element);
        this.#context.run(() => this.emit('open', element));
      },
      onMessage: (message) => {
        if (!this.#derive(message, this.#context)) return;
        if (this.#layer === undefined) this.#incoming.push(applicationMessage(message));
        else this.#layer.onMessage(message);
      },
      onFailover: (event) => {
        if (event.reason === 'aborted' && this.#hasSent)
          this.#host.log('warn', 'an element aborted a session', {
            text: 'messages that it has not answered must be sent again',
            for: this.#attempts.what,
          });
        resumed = deferred();
        void waitFor(this.#host, resumed.promise, {
          what: this.#attempts.what,
          timeoutMs: Infinity,
          obstacle: () => this.#attempts.obstacle,
        });
        this.#layer?.onFailover(event);
        this.#context.run(() => this.emit('disconnect', event));
      },
      onResumed: (event) => {
        this.#attempts.found();
        resumed.resolve();
        this.#layer?.onResumed(event);
        this.#context.run(() => this.emit('failover', event));
      },
      onCookie: (sizeBytes) => {
        this.#layer?.onCookie(sizeBytes);
        this.#context.run(() => this.emit('cookie', sizeBytes));
      },
      // The engine logs it, and the stored cookie stays.
      onCookieRejected: (reason, sizeBytes) => this.#layer?.onCookieRejected(reason, sizeBytes),
      onWritable: () => {
        this.#layer?.onWritable();
        this.#sending.onWritable();
      },
      onClosed: (event) => {
        resumed.resolve();
        const error = this.#failure ?? closedError(event, this.#attempts, signal);
        opened.reject(
          error ?? new RSerPoolError(ErrorCode.closed, 'the session was closed before it was open'),
        );
        this.#incoming.end(error);
        this.#sending.end(error);
        this.#endRequests(error);
        closed.resolve();
        this.#layer?.onClosed(event);
        this.#context.run(() => this.emit('close', event));
      },
    };
  }

  /** @returns false if that has ended the session, since the next element would continue at the wrong place */
  #derive(message: Message, context: AsyncContext): boolean {
    const deriveState = this.#deriveState;
    if (deriveState === undefined) return true;
    this.#failure = context.run(() => fillInDerived(this.#engine.cookie, deriveState, message));
    if (this.#failure !== undefined) this.#engine.abort();
    return this.#failure === undefined;
  }

  #endRequests(error?: RSerPoolError): void {
    this.#end ??=
      error ?? new RSerPoolError(ErrorCode.closed, `${this.#attempts.what}: the session is closed`);
    for (const request of this.#requests) request.reject(this.#end);
  }

  #noReply(): Obstacle {
    const { element } = this.#engine.state;
    const { event, text } = this.#attempts.obstacle;
    return {
      code: ErrorCode.timeout,
      event: 'no reply',
      text: element === undefined ? `${event}: ${text}` : `element ${element.elementId} has not answered`,
    };
  }
}

function inUse(what: string, why: string): RSerPoolError {
  return new RSerPoolError(ErrorCode.inUse, `${what}: ${why}: use either \`request\` or \`for await\``);
}

function closedError(
  { code }: SessionClosed,
  { what, obstacle }: Attempts,
  signal: AbortSignal | undefined,
): RSerPoolError | undefined {
  if (code === 'closed') return undefined;
  if (code === 'aborted')
    return new RSerPoolError(ErrorCode.aborted, `${what}: the session was aborted`, {
      cause: signal?.reason,
    });
  return obstacleError(what, obstacle);
}
