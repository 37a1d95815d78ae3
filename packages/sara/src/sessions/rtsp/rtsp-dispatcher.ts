import { AdmissionControl } from '../../admission/admission-control.ts';
import { Refusals } from '../../admission/refusals.ts';
import type { Address } from '../address.ts';
import { CallTable } from '../call-table.ts';
import type { CallTableEvents, Onward } from '../call-table.ts';
import type { DispatcherOptions } from '../sip/dispatcher.ts';
import { RtspSession } from './rtsp-session.ts';
import type { RtspConnections, RtspSurroundings } from './rtsp-session.ts';

/**
 * Gives each RTSP connection to a server of a pool (RFC 2326, and 7826 as GStreamer speaks it). The standby gets no copy of the sessions: a connection dies with
 * the process that has it.
 */
export class RtspDispatcher {
  /** All sessions that have a server. */
  readonly calls: CallTable;
  readonly admission: AdmissionControl;
  readonly refusals: Refusals;
  readonly #surroundings: RtspSurroundings;
  readonly #sessions = new Map<string, RtspSession>();

  /** @param events tells the data plane what has changed */
  constructor(host: RtspSurroundings['host'], options: DispatcherOptions, events: CallTableEvents) {
    this.calls = new CallTable(host, events);
    this.admission = new AdmissionControl(host, options);
    this.refusals = new Refusals(host);
    const { calls, admission, refusals } = this;
    this.#surroundings = { host, options, calls, admission, refusals };
  }

  /** A client has connected. */
  accept(client: Address, connections: RtspConnections): RtspSession {
    const session = new RtspSession(this.#surroundings, client, {
      ...connections,
      close: () => {
        this.#sessions.delete(session.id);
        connections.close();
      },
    });
    this.#sessions.set(session.id, session);
    return session;
  }

  /** A packet of a stream has come to one of the ports. @returns undefined: drop it */
  onMedia(port: number, from: Address): Onward | undefined {
    return this.calls.route(port, from);
  }

  /** Ends the sessions of a dead server at once, so that its clients connect again. @returns how many */
  onServerLost(elementId: number): number {
    const orphans = [...this.calls.values()].filter(({ server }) => server.elementId === elementId);
    for (const { id } of orphans) this.#sessions.get(id)?.onServerClosed();
    return orphans.length;
  }
}
