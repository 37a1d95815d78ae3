import { WarnedServers } from '../warned-servers.ts';
import { addressText } from './address.ts';
import type { Address } from './address.ts';
import { isOver, plainSession } from './call.ts';
import type { Call, SipServer } from './call.ts';
import { retransmissionMs } from './call-table.ts';
import type { CallTableEvents } from './call-table.ts';
import { Protocol } from './protocol.ts';
import type { DispatcherHost, DispatcherOptions } from './protocol.ts';
import { portsIn } from './rtsp/rtsp-message.ts';
import { inSlices } from './slices.ts';

/** Connections at one time. More are refused. */
const maxConnections = 100_000;
/** Streams of one connection. Of more, the latest are remembered. */
const maxStreams = 32;
/** A client that has not said anything after this time does not exist, or has given up. */
const silentStartMs = 60_000;
/** How long the data plane remembers that a client has sent something. It tells the dispatcher twice in this time. */
export const heardWithinMs = 120_000;
/** Three minutes of silence after a client's FIN, and one until the data plane tells of its next packet. */
const halfClosedMs = 240_000;

/**
 * Gives each TCP connection to a server of a pool, without being part of it: the kernel sends the client's packets on to the server, which answers the client
 * directly. So it goes on wherever its packets are sent to the same server, and the standby needs only this table. Its streams are those of RTSP; their port is
 * that of the client.
 */
export class ConnectionDispatcher extends Protocol {
  readonly #silentMs = this.options.silentCallMs ?? 3_600_000;
  /** Connections for which a server is being looked for. */
  readonly #new = new Set<string>();
  /** Servers of which the log has said that they don't answer. */
  readonly #silentServers = new WarnedServers();
  /** Connections that have only sent their SYN. This and the next two tables have the oldest first, so that no sweep walks them. */
  readonly #openedAtMs = new Map<string, number>();
  /** When the client of an open connection was last heard. */
  readonly #heardAtMs = new Map<string, number>();
  /** When a client has closed, or was last heard after that. */
  readonly #closedAtMs = new Map<string, number>();
  #activeSinceMs = -Infinity;

  /** @param events tells the data plane and the standby what has changed */
  constructor(host: DispatcherHost, options: DispatcherOptions, events: CallTableEvents) {
    super(host, options, {
      ...events,
      onCall: (call) => {
        this.#onCall(call);
        events.onCall(call);
      },
      onCallGone: (call) => {
        this.#forget(call);
        events.onCallGone(call);
      },
    });
  }

  /**
   * A client wants to connect.
   * @param onServer gets the server when the data plane and the standby have been told; undefined: refuse it. Not called if the kernel knows the connection
   */
  onOpen(client: Address, onServer: (server: SipServer | undefined) => void): void {
    const id = addressText(client);
    const known = this.calls.get(id);
    if (known !== undefined && !isOver(known)) {
      this.#onUnanswered(known.server);
      return;
    }
    // The client uses a port again. Just after the end, the kernel may have sent this packet to the former server already.
    if (known !== undefined && this.host.nowMs() - (this.#closedAtMs.get(id) ?? 0) < retransmissionMs) {
      this.#begin(client, known.server, onServer);
      return;
    }
    this.calls.remove(id);
    if (this.#new.has(id) || !this.mayConnect(client)) return;
    this.#new.add(id);
    this.host.findServers((servers) => {
      this.#new.delete(id);
      if (!this.host.isActive()) return; // the client tries again, at the other dispatcher
      const server = this.#makeRoom()
        ? this.admission.choose(servers, (at) => this.calls.countOf(at))
        : 'overload';
      if (typeof server === 'string') {
        this.refusals.counts[server]++;
        onServer(undefined);
      } else this.#begin(client, server, onServer);
    });
  }

  #begin(client: Address, server: SipServer, onServer: (server: SipServer) => void): void {
    const id = addressText(client);
    this.calls.put(plainSession(id, client, server, this.host.dateMs()));
    this.#openedAtMs.set(id, this.host.nowMs());
    onServer(server);
  }

  /** The first packet came again. */
  #onUnanswered({ elementId, host }: SipServer): void {
    if (!this.#silentServers.add(elementId)) return;
    const text =
      'a server does not answer a client; it needs the address of the dispatcher: rserpool sara node --address';
    this.host.log('warn', text, { server: host });
  }

  /** A client says in a SETUP of RTSP from which ports it will send packets about a stream (RFC 2326 section 10.4). They have to reach the same server. */
  onSetup(client: Address, request: string): void {
    const call = this.calls.get(addressText(client));
    const ports = portsIn(request, 'client_port');
    if (call === undefined || ports === undefined) return;
    const { host } = client;
    const media = { rtp: { host, port: ports.rtp }, rtcp: { host, port: ports.rtcp } };
    const others = call.streams.filter(({ port }) => port !== ports.rtp).slice(0, maxStreams - 1);
    this.calls.put({ ...call, streams: [...others, { port: ports.rtp, client: media, server: {} }] });
  }

  /**
   * A client has sent FIN or RST. After a FIN it may read on for any time, and the dispatcher never sees the server's FIN. So the
   * connection counts as ended, but stays with its server for as long as the client acknowledges something.
   */
  onEnd(client: Address, flag: 'fin' | 'rst'): void {
    const call = this.calls.get(addressText(client));
    if (call === undefined || isOver(call)) return;
    this.calls.put({ ...call, state: 'ended', keptMs: flag === 'fin' ? halfClosedMs : retransmissionMs });
  }

  /** A client has sent something within {@link heardWithinMs}. */
  onHeard(client: Address): void {
    const id = addressText(client);
    const nowMs = this.host.nowMs();
    const call = this.calls.get(id);
    if (call === undefined || !this.host.isActive()) return;
    this.#openedAtMs.delete(id);
    if (!isOver(call)) setLast(this.#heardAtMs, id, nowMs);
    // Any earlier, the FIN itself may be what was heard.
    else if (nowMs - (this.#closedAtMs.get(id) ?? nowMs) > heardWithinMs) this.calls.put(call);
  }

  /** Forgets connections whose end nobody has told us. Call this each minute, after {@link onHeard}. */
  sweep(): void {
    const forget = (id: string): void => this.calls.remove(id, 'silence');
    inSlices(this.host, this.#silentFor(this.#openedAtMs, silentStartMs), forget);
    inSlices(this.host, this.#silentFor(this.#heardAtMs, this.#silentMs), forget);
  }

  /** Another dispatcher has heard the clients until now. */
  override onActive(): void {
    super.onActive();
    this.#openedAtMs.clear();
    this.#activeSinceMs = this.host.nowMs();
  }

  *#silentFor(times: ReadonlyMap<string, number>, limitMs: number): Iterable<string> {
    for (const [id, atMs] of times) {
      if (!this.host.isActive() || this.host.nowMs() - Math.max(atMs, this.#activeSinceMs) < limitMs) return;
      yield id;
    }
  }

  #onCall(call: Call): void {
    this.#forget(call);
    (isOver(call) ? this.#closedAtMs : this.#heardAtMs).set(call.id, this.host.nowMs());
  }

  #forget({ id }: Call): void {
    for (const times of [this.#openedAtMs, this.#heardAtMs, this.#closedAtMs]) times.delete(id);
  }

  /** Forgets the oldest closed connection if the table is full. @returns whether there is room */
  #makeRoom(): boolean {
    const [oldest] = this.calls.size < maxConnections ? [] : this.#closedAtMs.keys();
    if (oldest !== undefined) this.calls.remove(oldest);
    return this.calls.size < maxConnections;
  }

  /** Its client is told to connect again as soon as it says something. */
  protected endOrphan({ id }: Call): void {
    this.calls.remove(id, 'server-lost');
  }
}

function setLast(times: Map<string, number>, id: string, atMs: number): void {
  times.delete(id);
  times.set(id, atMs);
}
