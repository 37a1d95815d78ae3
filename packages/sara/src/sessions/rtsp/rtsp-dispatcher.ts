import type { Call } from '../call.ts';
import { CallTable } from '../call-table.ts';
import type { CallTableEvents } from '../call-table.ts';
import { Protocol } from '../protocol.ts';
import type { DispatcherHost, DispatcherOptions } from '../protocol.ts';
import { ClientConnections } from './client-connections.ts';
import type { ConnectionEnds } from './client-connections.ts';
import { RtspSession } from './rtsp-session.ts';
import type { RtspConnections } from './rtsp-session.ts';

/**
 * When a killed dispatcher's kernel closes its connection, GStreamer opens another one, says nothing, and waits for its UDP stream. Other
 * clients send a request within this time.
 */
const silentReturnMs = 3_000;

/**
 * Gives each RTSP connection to a server of a pool (RFC 2326, and 7826 as GStreamer speaks it). A connection dies with the process that
 * has it. So the standby gets no copy of `calls`, but a table of its own, which counts in no status, record or drain.
 */
export class RtspDispatcher extends Protocol {
  readonly connections: ClientConnections;
  readonly #copies: CallTable;
  readonly #sessions = new Map<string, RtspSession>();

  /** @param events of `calls` @param copyEvents of `copies` */
  constructor(
    host: DispatcherHost,
    options: DispatcherOptions,
    events: CallTableEvents,
    copyEvents: Pick<CallTableEvents, 'onCall' | 'onCallGone'>,
  ) {
    super(host, options, events);
    this.#copies = new CallTable(host, { ...copyEvents, onPortsFree: () => undefined });
    this.connections = new ClientConnections(host, this.#copies);
    this.#copies.onAdopted = ({ client }) => this.connections.resetIfStale(client);
  }

  override get copies(): CallTable {
    return this.#copies;
  }

  /** A client has connected. */
  accept(ends: ConnectionEnds, connections: RtspConnections): RtspSession {
    const session = new RtspSession(this, ends.client, {
      ...connections,
      close: () => {
        this.#sessions.delete(session.id);
        this.connections.onClosed(ends.client);
        connections.close();
      },
    });
    this.#sessions.set(session.id, session);
    this.connections.onOpen(ends);
    this.host.setTimer(silentReturnMs, () => {
      if (session.isUnused && this.connections.hasStale(ends.client.host)) connections.reset();
    });
    return session;
  }

  protected endOrphan({ id }: Call): void {
    this.#sessions.get(id)?.onServerClosed('server-lost');
  }
}
