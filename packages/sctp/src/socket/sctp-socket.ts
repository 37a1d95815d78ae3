import { AsyncContext, IncomingQueue, onAbort, setTimeout } from '@rserpool/runtime';
import type { AssociationHandler } from '../association/association-handler.ts';
import type { SctpAssociation } from '../association/sctp-association.ts';
import type { SctpHost } from '../port/sctp-host.ts';
import { SctpEndpoint } from '../endpoint/sctp-endpoint.ts';
import type { ConnectOptions, EndpointOptions } from '../endpoint/sctp-endpoint.ts';
import { guardedLog } from '../link/guarded-log.ts';
import { NodeHost } from '../link/node-host.ts';
import { openUdpLink } from '../link/open-udp-link.ts';
import type { OpenUdpLinkOptions } from '../link/open-udp-link.ts';
import type { SharedLink } from '../link/shared-link.ts';
import type { UdpLink } from '../link/udp-link.ts';
import { SctpError } from '../sctp-error.ts';
import {
  bindOptionNames,
  connectOptionNames,
  rejectUnknownOptions,
  socketOptionNames,
} from './option-names.ts';
import { peerAddressOf } from './peer.ts';
import type { Peer } from './peer.ts';
import { SocketAssociation } from './socket-association.ts';
import type { AssociationOwner } from './socket-association.ts';

const defaultCloseTimeoutMs = 30_000;
/** How long a client's socket still answers a peer whose last packets were lost. */
const lingerMs = 10_000;

/** Options of both `SctpSocket.bind` and `SctpSocket.connect`. */
export interface SocketOptions
  extends OpenUdpLinkOptions, Pick<EndpointOptions, 'parameters' | 'limits' | 'streams' | 'extensions'> {
  /** An existing link, which other sockets may share. It determines `addresses`, `udpPort`, `peerUdpPorts` and `mtuBytes`. */
  readonly link?: SharedLink;
  /** `close` aborts an association whose peer makes no progress for this long. Default: 30,000; Infinity waits without a limit. */
  readonly closeTimeoutMs?: number;
  /** How long a stream reset or the end waits for your loop to process one earlier message. Default: 5,000, or 1,000 if none is queued. */
  readonly processingTimeoutMs?: number;
  /** Default: nothing is logged. */
  readonly log?: SctpHost['log'];
}

/** Options of {@link SctpSocket.bind}. */
export interface BindOptions extends SocketOptions {
  /** Associations that may wait for the application; more are aborted. Default: 1,024. */
  readonly backlog?: number;
}

/** Options for opening one association. */
export interface SocketConnectOptions extends ConnectOptions {
  /** Cancels connecting, or aborts the association if it is up. */
  readonly signal?: AbortSignal;
}

/**
 * A one-to-many SCTP socket (RFC 9260): one SCTP port at one or more addresses. By default its packets travel in UDP (RFC 6951), so it
 * needs neither root nor a kernel module. Traffic is not encrypted.
 *
 * A server calls {@link bind} and iterates over the socket to accept associations. A client calls `SctpSocket.connect`.
 * @example
 * ```ts
 * import { SctpSocket, type SocketAssociation } from '@rserpool/sctp';
 *
 * async function echo(association: SocketAssociation): Promise<void> {
 *   for await (const { data, streamId } of association) await association.send(data, { streamId });
 * }
 *
 * const socket = await SctpSocket.bind({ port: 3868, addresses: ['127.0.0.1'] });
 * for await (const association of socket) echo(association).catch(console.error);
 * ```
 */
export class SctpSocket implements AsyncIterable<SocketAssociation>, AsyncDisposable {
  readonly #endpoint: SctpEndpoint;
  readonly #link: SharedLink;
  /** The link, if only this socket uses it. */
  readonly #ownLink: UdpLink | undefined;
  readonly #associations = new Set<SocketAssociation>();
  readonly #accepted: IncomingQueue<SocketAssociation>;
  readonly #context = AsyncContext.capture();
  #isRefusing = false;
  readonly #owner: AssociationOwner;
  #phase: 'open' | 'closing' | 'closed' = 'open';

  /**
   * Opens a listening socket. Only one process of a host can bind the default UDP port 9899; for several, set `udpPort: 'same'`.
   * @throws `SctpError` with the code `address-in-use` if the SCTP or UDP port is taken; `address-not-available` if this machine lacks
   * an address; `invalid-argument` or `socket-failed`.
   */
  static bind(options: BindOptions = {}): Promise<SctpSocket> {
    return new Promise((resolve) => {
      rejectUnknownOptions('SctpSocket.bind', options, bindOptionNames);
      resolve(new SctpSocket(options, options.backlog ?? 1_024));
    });
  }

  /**
   * Opens an association from a new socket at a free UDP port, and resolves after the handshake. The socket accepts no associations, and
   * closes after this one ends.
   * @throws `SctpError` with the code `unreachable` if the peer refuses or does not answer; `aborted`, with the signal's reason as
   * `cause`; or any code of {@link bind}.
   * @example
   * ```ts
   * import { SctpSocket } from '@rserpool/sctp';
   *
   * const association = await SctpSocket.connect({ host: '127.0.0.1', port: 3868 });
   * await association.send('hello');
   * await association.close();
   * ```
   */
  static async connect(
    peer: Peer,
    options: SocketOptions & SocketConnectOptions = {},
  ): Promise<SocketAssociation> {
    rejectUnknownOptions('SctpSocket.connect', options, { ...socketOptionNames, ...connectOptionNames });
    const socket = new SctpSocket({ udpPort: 0, ...options }, undefined);
    try {
      const association = await socket.#connect(peer, options);
      void association.down.then(() => socket.#linger());
      return association;
    } catch (error) {
      socket.abort();
      throw error;
    }
  }

  private constructor(options: SocketOptions, backlog: number | undefined) {
    const log = options.log && guardedLog(options.log);
    const { link, closeTimeoutMs = defaultCloseTimeoutMs, processingTimeoutMs } = options;
    for (const [name, value] of Object.entries({ closeTimeoutMs, processingTimeoutMs }))
      if (value !== undefined && (typeof value !== 'number' || !(value > 0)))
        throw new SctpError('invalid-argument', `${name}: expected a positive number, got ${value}`);
    this.#owner = {
      closeTimeoutMs,
      processingTimeoutMs,
      log,
      onDown: (association) => void this.#associations.delete(association),
    };
    const opened =
      link === undefined ? openUdpLink(options) : { link, port: options.port ?? link.allocatePort() };
    this.#link = opened.link;
    this.#ownLink = link === undefined ? (opened.link as UdpLink) : undefined;
    try {
      const host = new NodeHost(log);
      this.#endpoint = new SctpEndpoint(host, opened.link, {
        ...options,
        port: opened.port,
        ...(backlog === undefined ? {} : { accept: (association) => this.#accept(association) }),
      });
      opened.link.attach(opened.port, this.#endpoint);
      opened.link.attachDefault(new SctpEndpoint(host, opened.link, { port: 0 }));
    } catch (error) {
      this.#ownLink?.close();
      throw error;
    }
    this.#accepted = new IncomingQueue({
      costOf: () => 1,
      highWater: backlog ?? 1,
      flow: { pause: () => void (this.#isRefusing = true), resume: () => void (this.#isRefusing = false) },
    });
  }

  /** SCTP port. */
  get port(): number {
    return this.#endpoint.port;
  }

  /** The addresses that peers learn. */
  get localAddresses(): readonly string[] {
    return [...this.#endpoint.localAddresses];
  }

  /** 0 if the link is not UDP, or is shared. */
  get udpPort(): number {
    return this.#ownLink?.udpPort ?? 0;
  }

  /** All accepted and opened associations that have not ended. */
  get associations(): ReadonlySet<SocketAssociation> {
    return this.#associations;
  }

  /**
   * Opens an association, and resolves when it is up.
   * @throws SctpError unreachable; aborted, with the signal's reason as cause; already-connected; closed
   */
  async connect(peer: Peer, options: SocketConnectOptions = {}): Promise<SocketAssociation> {
    rejectUnknownOptions('connect', options, connectOptionNames);
    return this.#connect(peer, options);
  }

  async #connect(peer: Peer, options: SocketConnectOptions): Promise<SocketAssociation> {
    const { signal } = options;
    const address = await peerAddressOf(peer);
    if (this.#phase !== 'open') throw new SctpError('closed', 'the socket is closed');
    throwIfAborted(signal);
    const association = new SocketAssociation(
      (handler) => this.#context.run(() => this.#endpoint.connect(address, handler, options)),
      this.#owner,
    );
    this.#associations.add(association);
    const unsubscribe = onAbort(signal, () => association.abort());
    void association.down.then(unsubscribe);
    try {
      await association.up;
    } catch (error) {
      throwIfAborted(signal);
      throw error;
    }
    return association;
  }

  /** Associations that peers open. Ends when the socket is closed. */
  [Symbol.asyncIterator](): AsyncIterator<SocketAssociation, undefined> {
    return this.#accepted.reader();
  }

  /** Accepts no more associations, closes all of them gracefully, releases the port, and then resolves. */
  async close(): Promise<void> {
    if (this.#phase === 'open') this.#phase = 'closing';
    await Promise.allSettled([...this.#associations].map((association) => association.close()));
    this.abort();
  }

  /** Aborts every association and releases the port at once. */
  abort(): void {
    if (this.#phase === 'closed') return; // another socket may have the port by now
    this.#phase = 'closed';
    this.#endpoint.close();
    this.#link.detach(this.port);
    this.#ownLink?.close();
    this.#accepted.end();
  }

  [Symbol.asyncDispose](): Promise<void> {
    return this.close();
  }

  #accept(association: SctpAssociation): AssociationHandler {
    if (this.#isRefusing || this.#phase !== 'open') {
      association.abort('too many associations wait to be taken');
      return { onMessage: () => undefined, onDown: () => undefined };
    }
    const accepted = this.#context.run(() => new SocketAssociation(() => association, this.#owner));
    this.#associations.add(accepted);
    this.#accepted.push(accepted);
    return accepted.handler;
  }

  /** Keeps the link open for a while, because the peer may not have received the last packet. This does not keep the process alive. */
  #linger(): void {
    this.#ownLink?.unref();
    setTimeout(() => this.abort(), lingerMs).unref();
  }
}

function throwIfAborted(signal: AbortSignal | undefined): void {
  if (signal?.aborted === true)
    throw new SctpError('aborted', 'the caller gave up connecting', { cause: signal.reason });
}
