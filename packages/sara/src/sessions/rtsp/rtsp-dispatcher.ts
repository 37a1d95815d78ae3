import type { Address } from '../address.ts';
import type { Call } from '../call.ts';
import { Protocol } from '../protocol.ts';
import { RtspSession } from './rtsp-session.ts';
import type { RtspConnections } from './rtsp-session.ts';

/**
 * Gives each RTSP connection to a server of a pool (RFC 2326, and 7826 as GStreamer speaks it). The standby gets no copy of the sessions: a connection dies with
 * the process that has it.
 */
export class RtspDispatcher extends Protocol {
  override readonly isReplicated = false;
  readonly #sessions = new Map<string, RtspSession>();

  /** A client has connected. */
  accept(client: Address, connections: RtspConnections): RtspSession {
    const session = new RtspSession(this, client, {
      ...connections,
      close: () => {
        this.#sessions.delete(session.id);
        connections.close();
      },
    });
    this.#sessions.set(session.id, session);
    return session;
  }

  protected endOrphan({ id }: Call): void {
    this.#sessions.get(id)?.onServerClosed('server-lost');
  }
}
