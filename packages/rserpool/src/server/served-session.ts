import { EventEmitter } from 'node:events';
import { ServedSession as ServedSessionEngine } from '@rserpool/core';
import type {
  Association,
  AssociationHandler,
  CookieOrigin,
  DownReason,
  Message,
  ServedSessionHandler,
  ServedSessionOptions,
  StateParts,
  StateRefusal,
} from '@rserpool/core';
import { AsyncContext } from '@rserpool/transport';
import type { IncomingQueue } from '@rserpool/transport';
import { WireEncodeError } from '@rserpool/wire';
import type { PoolElementParameter } from '@rserpool/wire';
import { addressText } from '../network/address.ts';
import { applicationMessage, incomingMessages, outgoingMessage } from '../messages/application-message.ts';
import type { ApplicationMessage, SendOptions } from '../messages/application-message.ts';
import type { OrUndefined } from '../options/check-options.ts';
import { toWirePolicy, withPolicy } from '../options/policy.ts';
import { ErrorCode, RSerPoolError } from '../rserpool-error.ts';
import { SendQueue } from '../messages/send-queue.ts';
import { checkedParts, isBytes, stateTooLarge } from '../messages/state-parts.ts';

/** What happens to a session, for the element that serves it. */
export interface ServedSessionEvents {
  /** The session comes from another element, which saved this state. Emitted before any message; see also `state` and `stateParts`. */
  state: [state: Uint8Array, origin: CookieOrigin | undefined];
  /** The user presented a state cookie that cannot be trusted. */
  'state-refused': [reason: StateRefusal];
  /** The element is shutting down: save the state and close, or finish soon. */
  drain: [];
  /** The session is over at this element. The messages are those that the user did not receive. */
  end: [reason: DownReason, undelivered: readonly Message[]];
}

/** A pool user's session with this pool element. Receive messages with `for await`; the loop ends when the session does. */
export class ServedSession
  extends EventEmitter<ServedSessionEvents>
  implements AsyncIterable<ApplicationMessage>
{
  readonly #engine: ServedSessionEngine;
  readonly #incoming: IncomingQueue<ApplicationMessage>;
  readonly #sending: SendQueue;
  readonly #over = new AbortController();
  /** The async context of this session's listeners. */
  #context: AsyncContext;
  #state: Uint8Array | undefined;
  #stateParts: StateParts | undefined;
  #layer: ServedSessionHandler | undefined;

  /** Created by {@link PoolElement} for every connection. @internal */
  constructor(association: Association, options: ServedSessionOptions, context = AsyncContext.capture()) {
    super();
    this.#context = context;
    this.#engine = new ServedSessionEngine(association, options, () => ({
      onState: (state, origin, change, parts) => {
        this.#state = state;
        this.#stateParts = parts;
        this.#layer?.onState(state, origin, change);
        this.#context.run(() => this.emit('state', state, origin));
      },
      onStateRefused: (reason) => {
        this.#layer?.onStateRefused(reason);
        this.#context.run(() => this.emit('state-refused', reason));
      },
      onMessage: (message) => {
        if (this.#layer === undefined) this.#incoming.push(applicationMessage(message));
        else this.#layer.onMessage(message);
      },
      onWritable: () => {
        this.#layer?.onWritable();
        this.#sending.onWritable();
      },
      onDown: (reason, undelivered) => {
        this.#layer?.onDown(reason, undelivered);
        this.#incoming.end();
        this.#sending.end();
        const error = new RSerPoolError(ErrorCode.closed, `the session is over: ${reason}`);
        this.#context.run(() => this.#over.abort(error));
        this.#context.run(() => this.emit('end', reason, undelivered));
      },
    }));
    this.#incoming = incomingMessages(this.#engine);
    this.#sending = new SendQueue((message) => (this.#engine.send(message) ? 'sent' : 'wait'));
  }

  /** Called by the transport. @internal */
  get handler(): AssociationHandler {
    return this.#engine;
  }

  /** Runs `serve` in the session's own async context. Listeners also see what it enters before its first `await`. @internal */
  start(serve: () => void): void {
    this.#context.run(() => {
      serve();
      this.#context = AsyncContext.capture();
    });
  }

  /** Tells the application that the server is shutting down. @internal */
  emitDrain(): void {
    this.#context.run(() => this.emit('drain'));
  }

  /**
   * Hands the session to an engine that stands on it, which gets all messages and everything else that happens. Only for `serve`,
   * before it waits for anything. @internal
   */
  carry(layerOn: (engine: ServedSessionEngine) => ServedSessionHandler): void {
    this.#layer = layerOn(this.#engine);
  }

  /**
   * The state that the previous element saved; undefined if the session began here. It is set before the first message
   * arrives.
   */
  get state(): Uint8Array | undefined {
    return this.#state;
  }

  /**
   * If the previous element saved its state in parts: these, with the public one as the user has filled it in. Check
   * that one like any input. `state` is then the private part.
   */
  get stateParts(): StateParts | undefined {
    return this.#stateParts;
  }

  /** The user's address. */
  get peer(): string {
    return addressText(this.#engine.remote);
  }

  /** The name that the user has proven by TLS. */
  get identity(): string | undefined {
    return this.#engine.identity;
  }

  /** Aborted when the session is over, so that work for it can stop. */
  get signal(): AbortSignal {
    return this.#over.signal;
  }

  /** Sends a message; resolves when there is room for more. @throws RSerPoolError closed when the session is over */
  send(data: Uint8Array | string, options: SendOptions = {}): Promise<void> {
    return this.#sending.send(outgoingMessage(data, options));
  }

  /**
   * Stores the session's state at the user, as a state cookie. If this element fails, the next one continues from the state
   * that was saved last.
   *
   * A state may be given in parts, which needs keys. Each call replaces all three, also the public one that the user has
   * filled in; a part that is missing is empty. Large parts that have not changed are not sent again.
   * @throws RSerPoolError invalid-argument when the state does not fit into a cookie (64 KiB)
   */
  saveState(state: Uint8Array | OrUndefined<Partial<StateParts>>): void {
    if (isBytes(state)) {
      if (this.#engine.sendCookie(state) === 'too-large') throw stateTooLarge(state.length);
      return;
    }
    const parts = checkedParts(state);
    try {
      if (this.#engine.sendParts(parts) !== 'too-large') return;
    } catch (thrown) {
      throw RSerPoolError.from(thrown);
    }
    throw stateTooLarge(parts.private.length + parts.immutable.length + parts.public.length);
  }

  /**
   * Tells the user which elements to try, best first, if this one fails (a business card, RFC 5352 section 3.9). The latest
   * recommendation replaces earlier ones.
   * @param elements as returned by {@link PoolUser.resolve}
   * @throws RSerPoolError invalid-argument when they do not fit into a message (64 KiB)
   */
  recommend(elements: readonly PoolElementParameter[]): void {
    try {
      this.#engine.sendBusinessCard(elements.map((element) => withPolicy(element, toWirePolicy)));
    } catch (cause) {
      if (!(cause instanceof WireEncodeError)) throw cause;
      throw new RSerPoolError(ErrorCode.invalidArgument, `recommend: ${cause.message}`, { cause });
    }
  }

  /** Sends the user to another element, with everything that it has sent so far. This element is not reported as failed. */
  reject(): void {
    this.#engine.reject();
  }

  /** Delivers what was sent, then ends the session here. A user that has not finished continues at another element. */
  close(): void {
    this.#engine.close();
  }

  /** Ends the session at once. To the user this is a failure of the element. */
  abort(): void {
    this.#engine.abort();
  }

  /** Messages in order. */
  [Symbol.asyncIterator](): AsyncIterator<ApplicationMessage, undefined> {
    return this.#incoming;
  }
}
