import type { Association } from '../../port/association.ts';
import type { Timer } from '../../port/host.ts';
import type { ElementConnection } from '../search/element-connection.ts';
import type { SessionEngineOptions } from '../session-options.ts';

const tickMs = 500;
/** The part of `connectTimeoutMs` in which a living host accepts a connection. By default, that leaves time for one retransmission. */
const acceptShare = 0.4;

type Options = Pick<Required<SessionEngineOptions>, 'host' | 'connectElement' | 'connectTimeoutMs'>;

interface Owner {
  /** A server with a backlog is left alone, since it may be overloaded, or may have stopped reading. */
  hasUncommitted(): boolean;
  /** Sends anything that the server ignores. */
  ping(): void;
  onHostDead(): void;
}

/**
 * Notices within about 5 s that the host of a running job has died. A call leaves any server that is silent for that long, but a job may
 * block its event loop between two checkpoints.
 *
 * So over TCP, a silent server gets a second connection, which the kernel of a living host accepts even then. Our own SCTP has no such
 * witness, and finds a dead peer in that time by itself if it has data in flight.
 */
export class HostWatch {
  readonly #connection: ElementConnection;
  readonly #options: Options;
  readonly #owner: Owner;
  #hasJob = false;
  #timer: Timer | undefined;
  /** One for each silence. Its time is counted in ticks, so that a block of this event loop does not blame the server. */
  #probe: { readonly association: Association; waitedMs: number } | 'ended' | undefined;

  constructor(connection: ElementConnection, options: Options, owner: Owner) {
    this.#connection = connection;
    this.#options = options;
    this.#owner = owner;
  }

  /** @param hasJob false once the server has said that it is idle */
  update(hasJob: boolean): void {
    this.#hasJob = hasJob;
    if (!hasJob || this.#connection.association.isPeerOverdue === undefined) return;
    this.#timer ??= this.#options.host.setTimer(tickMs, () => {
      this.#timer = undefined;
      if (this.#hasJob && !this.#owner.hasUncommitted()) this.#check();
      this.update(this.#hasJob);
    });
  }

  stop(): void {
    this.#hasJob = false;
    this.#timer?.cancel();
    if (typeof this.#probe === 'object') this.#probe.association.abort();
  }

  #check(): void {
    const { association, element } = this.#connection;
    if (element.transport.protocol === 'sctp') {
      const isQuiet = (association.peerSilenceMs ?? 0) >= tickMs && association.unreadBytes === 0;
      if (isQuiet) this.#owner.ping();
    } else if (association.isPeerOverdue !== true) this.#probe = undefined;
    else if (this.#probe === undefined) this.#connect();
    else if (this.#probe !== 'ended' && this.#probe.association.isConnected === false) {
      this.#probe.waitedMs += tickMs;
      if (this.#probe.waitedMs >= acceptShare * this.#options.connectTimeoutMs) this.#owner.onHostDead();
    }
  }

  /** Only silence counts: a draining server may refuse the connection. It ends when it is up, so that the server logs no failed handshake. */
  #connect(): void {
    const ignore = (): void => undefined;
    const association = this.#options.connectElement(this.#connection.element.transport, {
      onUp: () => association.abort(),
      onMessage: ignore,
      onWritable: ignore,
      onDown: () => {
        if (this.#probe === probe) this.#probe = 'ended';
      },
    });
    const probe = { association, waitedMs: 0 };
    this.#probe = probe;
  }
}
