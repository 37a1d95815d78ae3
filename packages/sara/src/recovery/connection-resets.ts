import { connect } from 'node:net';
import type { Socket } from 'node:net';
import type { Host } from '@rserpool/pool-engine';
import { messageOf } from '@rserpool/runtime';
import { RawTcpSender } from '@rserpool/transport';
import { lacksAddress } from '../forwarding/relay/open-socket.ts';
import { ProblemLog } from '../problem-log.ts';
import { addressText } from '../sessions/address.ts';
import type { Address } from '../sessions/address.ts';
import type { ConnectionEnds } from '../sessions/rtsp/client-connections.ts';
import { inSlices } from '../sessions/slices.ts';

/** The kernel repeats a SYN for this long. It is longer than the time between the first and the last attempt for a connection. */
const connectLimitMs = 35_000;

/** Runs a task while nothing listens at the dispatcher's port. */
export type WithFreePort = (task: () => Promise<void>) => Promise<void>;

/**
 * Resets TCP connections that clients had to another host at the same address.
 *
 * A client accepts a reset only with the right sequence number, which this host does not know. But it answers a segment with SYN by an
 * ACK (RFC 9293 section 3.10.7.4), and this host's kernel answers that ACK with the right reset. A connection that works is not harmed.
 *
 * With a raw socket, the segment is a SYN-ACK, which Linux's NAT passes. Without one, `connect` sends a plain SYN, which it does not pass.
 */
export class ConnectionResets {
  readonly #host: Host;
  readonly #withFreePort: WithFreePort;
  /** Or why there is none. */
  readonly #sender: Promise<RawTcpSender | string>;
  readonly #problems: ProblemLog;
  readonly #natProblems: ProblemLog;
  /** The sockets of `connect`, by their client's address. Each stays here for the connect limit, so that a client gets only one. */
  readonly #sockets = new Map<string, Socket>();
  /** Counts the calls of `stop`, so that an attempt that is under way can end. */
  #stops = 0;

  constructor(host: Host, withFreePort: WithFreePort) {
    this.#host = host;
    this.#withFreePort = withFreePort;
    this.#sender = RawTcpSender.open().catch(messageOf);
    this.#problems = new ProblemLog(host.log.bind(host), 'reset the connections of clients');
    this.#natProblems = new ProblemLog(host.log.bind(host), 'reset the connections of clients behind NAT');
  }

  async attempt(connections: readonly ConnectionEnds[]): Promise<void> {
    const stops = this.#stops;
    const sender = await this.#sender;
    const forEach = (items: readonly ConnectionEnds[], send: (ends: ConnectionEnds) => void): Promise<void> =>
      new Promise((resolve) =>
        inSlices(this.#host, items, (ends) => stops === this.#stops && send(ends), resolve),
      );
    if (typeof sender !== 'string') return forEach(connections, (ends) => this.#sendSynAck(sender, ends));
    this.#natProblems.onFailure(`that needs koffi, and root or CAP_NET_RAW: ${sender}`);
    const untried = connections.filter(({ client }) => !this.#sockets.has(addressText(client)));
    const lacking = [...new Set(untried.map(({ own }) => own.host))].filter(lacksAddress);
    if (lacking.length > 0)
      this.#problems.onFailure(`this machine does not have the address ${lacking.join()}`);
    const due = untried.filter(({ own }) => !lacking.includes(own.host));
    if (due.length > 0 && stops === this.#stops)
      await this.#withFreePort(() => forEach(due, (ends) => this.#connect(ends)));
  }

  /** This dispatcher no longer serves. */
  stop(): void {
    this.#stops++;
    for (const socket of this.#sockets.values()) socket.destroy();
    this.#sockets.clear();
  }

  #sendSynAck(sender: RawTcpSender, { client, own }: ConnectionEnds): void {
    try {
      sender.sendSynAck(onTheWire(own), onTheWire(client));
    } catch (error) {
      this.#problems.onFailure(error);
    }
  }

  #connect({ client, own }: ConnectionEnds): void {
    const id = addressText(client);
    const socket = connect({ ...client, localAddress: own.host, localPort: own.port });
    const forget = (): void => {
      socket.destroy();
      if (this.#sockets.get(id) === socket) this.#sockets.delete(id);
    };
    this.#sockets.set(id, socket);
    setTimeout(forget, connectLimitMs).unref();
    // The client has connected anew from the same port, and the two SYNs have met.
    socket.on('connect', () => socket.resetAndDestroy());
    socket.on('error', (error: NodeJS.ErrnoException) => {
      if (error.code === 'ECONNREFUSED') return; // the client no longer has the connection
      this.#problems.onFailure(`${error.syscall ?? 'connect'}: ${error.code ?? error.message}`);
      forget();
    });
  }
}

/** A listener at `::` sees the addresses of IPv4 as mapped ones. */
function onTheWire({ host, port }: Address): { readonly address: string; readonly port: number } {
  return { address: host.replace(/^::ffff:(?=.*\.)/i, ''), port };
}
