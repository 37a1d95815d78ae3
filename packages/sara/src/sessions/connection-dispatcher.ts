import { addressText } from './address.ts';
import type { Address } from './address.ts';
import { isOver, plainSession } from './call.ts';
import type { Call, SipServer } from './call.ts';
import type { CallTableEvents } from './call-table.ts';
import { Protocol } from './protocol.ts';
import type { DispatcherHost, DispatcherOptions } from './protocol.ts';
import { portsIn } from './rtsp/rtsp-message.ts';

/** Connections at one time. More are refused. */
const maxConnections = 100_000;
/** Streams of one connection. Of more, the latest are remembered. */
const maxStreams = 32;
/** A client that has not said anything after this time does not exist, or has given up. */
const silentStartMs = 60_000;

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
  readonly #silentServers = new Set<number>();
  /** When a client was last heard. */
  readonly #heardAtMs = new Map<string, number>();

  /** @param events tells the data plane and the standby what has changed */
  constructor(host: DispatcherHost, options: DispatcherOptions, events: CallTableEvents) {
    super(host, options, {
      ...events,
      onCallGone: (call) => {
        this.#heardAtMs.delete(call.id);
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
    if (known !== undefined) {
      if (isOver(known))
        this.calls.put({ ...known, state: 'established' }); // the client uses the port again
      else this.#onUnanswered(known.server);
      return;
    }
    if (this.#new.has(id) || !this.mayConnect(client)) return;
    this.#new.add(id);
    this.host.findServers((servers) => {
      this.#new.delete(id);
      if (!this.host.isActive()) return; // the client tries again, at the other dispatcher
      const isFull = this.calls.size >= maxConnections;
      const server = isFull ? 'overload' : this.admission.choose(servers, (at) => this.calls.countOf(at));
      if (typeof server === 'string') {
        this.refusals.counts[server]++;
        onServer(undefined);
        return;
      }
      this.calls.put(plainSession(id, client, server, this.host.dateMs()));
      this.#heardAtMs.set(id, this.host.nowMs() + silentStartMs - this.#silentMs);
      onServer(server);
    });
  }

  /** The first packet came again. */
  #onUnanswered({ elementId, host }: SipServer): void {
    if (this.#silentServers.has(elementId)) return;
    this.#silentServers.add(elementId);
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

  /** A client has closed its connection. The server may still say something, so it is remembered for a while. */
  onEnd(client: Address): void {
    const call = this.calls.get(addressText(client));
    if (call !== undefined && !isOver(call)) this.calls.put({ ...call, state: 'ended' });
  }

  /** Forgets connections whose end nobody has told us. Call this each minute. @param heard those whose clients have said something since */
  sweep(heard: ReadonlySet<string>): void {
    const nowMs = this.host.nowMs();
    if (!this.host.isActive()) this.#heardAtMs.clear(); // another dispatcher hears them
    if (!this.host.isActive()) return;
    for (const call of this.calls.values()) {
      const heardAtMs = heard.has(call.id) ? undefined : this.#heardAtMs.get(call.id);
      if (heardAtMs === undefined) this.#heardAtMs.set(call.id, nowMs);
      else if (nowMs - heardAtMs >= this.#silentMs) this.calls.remove(call.id, 'silence');
    }
  }

  /** Its client is told to connect again as soon as it says something. */
  protected endOrphan({ id }: Call): void {
    this.calls.remove(id, 'server-lost');
  }
}
