import { CallClient, CallServer } from '@rserpool/rpc-engine';
import type { CallServerOptions } from '@rserpool/rpc-engine';
import { ServedSession, checkMessage, plainCookies } from '@rserpool/pool-engine';
import type { Association, AssociationHandler, ElementSelector, Host, Message } from '@rserpool/pool-engine';
import { AsyncContext } from '@rserpool/runtime';
import { poolHandle } from '@rserpool/wire';
import type { MessageTransport } from '@rserpool/wire';

/** As the transports have it, so that what works here also works with `serve`. */
const maxMessageBytes = 1_048_576;
const nowhere: MessageTransport = {
  protocol: 'tcp',
  addresses: ['127.0.0.1'],
  port: 0,
  use: 'data-control',
};
const ignore = (): void => undefined;

const onlyServer: ElementSelector = {
  select(_, onResult) {
    onResult({ ok: true, element: { elementId: 1, userTransport: nowhere } });
    return { cancel: ignore };
  },
  prepare: ignore,
  reportFailure: ignore,
};

/**
 * The client of a pool whose only server is in this process. Both are the usual engines, with a queue in place of a socket.
 *
 * The client sends each call in the async context of its HTTP request. The queue delivers it in that context, where the server captures it.
 */
export function localClient(pool: string, options: CallServerOptions): CallClient {
  const server = { ...options, hasLocalRelay: true, requestContext: () => AsyncContext.capture() };
  const common = { host: server.host, poolHandle: poolHandle(pool) };
  return new CallClient({
    ...common,
    selector: onlyServer,
    silenceTimeoutMs: Infinity,
    wantsWholeCookies: true,
    connectElement(_, handler) {
      const near = new LocalEnd(server.host);
      near.handler = handler;
      near.peer.handler = new ServedSession(
        near.peer,
        { ...common, seal: plainCookies },
        (connection) => new CallServer(connection, server),
      );
      server.host.setTimer(0, () => handler.onUp());
      return near;
    },
  });
}

/** One request can hold a journal with so many segments that their messages would fill the heap. */
const maxQueuedMessages = 8_192;

/** One end of an association within the process. The relay's room limits the bytes that can wait in it. */
class LocalEnd implements Association {
  readonly local = nowhere;
  readonly remote = nowhere;
  readonly unreadBytes = 0;
  readonly peer: LocalEnd;
  /** Undefined once it is down. */
  handler: AssociationHandler | undefined;
  readonly #host: Host;
  readonly #inbox: { readonly message: Message; readonly senderContext: AsyncContext }[] = [];
  #isPaused = false;
  /** True from a `send` that has returned false until `onWritable`. */
  #isBlocked = false;

  constructor(host: Host, peer?: LocalEnd) {
    this.#host = host;
    this.peer = peer ?? new LocalEnd(host, this);
  }

  send(message: Message): boolean {
    checkMessage(message, maxMessageBytes);
    const queued = this.peer.#inbox.push({ message, senderContext: AsyncContext.capture() });
    if (queued === 1) this.peer.#deliverSoon();
    this.#isBlocked ||= queued >= maxQueuedMessages;
    return !this.#isBlocked;
  }

  roundTripTimeMs(): number {
    return 0;
  }

  pause(): void {
    this.#isPaused = true;
  }

  resume(): void {
    this.#isPaused = false;
    this.#deliverSoon();
  }

  close(): void {
    this.#host.setTimer(0, () => {
      for (const end of [this, this.peer]) {
        end.handler?.onDown('closed', []);
        end.handler = undefined;
      }
    });
  }

  abort(): void {
    this.close();
  }

  #deliverSoon(): void {
    this.#host.setTimer(0, () => {
      while (!this.#isPaused) {
        const next = this.#inbox.shift();
        if (next === undefined) {
          this.peer.#unblock();
          return;
        }
        next.senderContext.run(() => this.handler?.onMessage(next.message));
      }
    });
  }

  #unblock(): void {
    if (!this.#isBlocked) return;
    this.#isBlocked = false;
    this.handler?.onWritable();
  }
}
