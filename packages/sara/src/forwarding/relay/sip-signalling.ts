import type { Socket } from 'node:dgram';
import type { SecureContext } from 'node:tls';
import { answerProbes } from '../../recovery/address-probe.ts';
import { isWebSocket } from '../../sessions/address.ts';
import type { Address, SipAddress, Transport } from '../../sessions/address.ts';
import { sides } from '../../sessions/call.ts';
import type { Side } from '../../sessions/call.ts';
import type { CallTableEvents } from '../../sessions/call-table.ts';
import { Dispatcher } from '../../sessions/sip/dispatcher.ts';
import type { DataPlaneContext, DataPlaneOptions, Transmitter } from '../data-plane.ts';
import { openWhenFree } from './open-socket.ts';
import type { Signalling } from './relay-plane.ts';
import { secureContexts } from './secure-contexts.ts';
import { SipConnections } from './sip-connections.ts';
import { TcpListener } from './tcp-listener.ts';

/** The sockets at one address. */
interface Face {
  readonly address: Address;
  /** Undefined if both sides use it. */
  readonly side: Side | undefined;
  readonly connections: SipConnections;
  udp: Socket | undefined;
}

/** SIP over UDP, TCP, TLS and WebSocket, at the outer and the inner address. */
export class SipSignalling implements Signalling {
  readonly protocol: Dispatcher;
  readonly #options: DataPlaneOptions;
  readonly #onProbe: () => boolean;
  readonly #faces: Readonly<Record<Side, Face>>;
  readonly #listeners: TcpListener[] = [];
  readonly #secureContext: (() => SecureContext) | undefined;

  constructor(context: DataPlaneContext, takePorts: Transmitter['takePorts'], events: CallTableEvents) {
    const { address, innerHost, sipTls, tlsPort = 5061, wsPort, wssPort } = (this.#options = context.options);
    this.#onProbe = context.onProbe;
    this.#secureContext = sipTls && secureContexts(sipTls);
    const host = context.hostWith({
      takePorts,
      flowTo: (peer, side) => this.#servingFace(side)?.connections.flowTo(peer),
      isConnected: (peer) => sides.some((side) => this.#faces[side].connections.has(peer)),
      sendSip: (data, to, side) => {
        const send = (): void =>
          this.protocol.refusals.guard('send-failed', to, () => this.#send(data, to, side));
        // The connection to the partner sends at the end of this turn of the event loop. If this process hung between
        // both, a server would have a call that the partner does not know, and gives to another one.
        if (context.hasPartner) setImmediate(send);
        else send();
      },
    });
    this.protocol = new Dispatcher(host, context.options, events);
    const client = this.#face(address, innerHost === undefined ? undefined : 'client');
    this.#faces = {
      client,
      server: innerHost === undefined ? client : this.#face({ ...address, host: innerHost }, 'server'),
    };
    if (sipTls !== undefined) this.#accept('tls', { ...address, port: tlsPort }, client.connections);
    if (wsPort !== undefined) this.#accept('ws', { ...address, port: wsPort }, client.connections);
    if (wssPort !== undefined) this.#accept('wss', { ...address, port: wssPort }, client.connections);
  }

  async listen(isWanted: () => boolean, onBound: () => Promise<void>): Promise<void> {
    const faces = [...new Set(Object.values(this.#faces))];
    const sockets = await openWhenFree(
      faces.map(({ address }) => address),
      this.#options.reuseAddress,
      isWanted,
    );
    if (sockets.length === 0) return;
    for (const [index, face] of faces.entries()) {
      const socket = sockets[index];
      face.udp =
        socket && answerProbes(socket, this.#onProbe, (data, from) => this.#onSip(data, from, face.side));
    }
    await onBound();
    if (isWanted()) await Promise.all(this.#listeners.map((listener) => listener.listen()));
    if (isWanted()) this.protocol.onListening();
  }

  stopListening(): void {
    for (const listener of this.#listeners) listener.stopListening();
    for (const face of Object.values(this.#faces)) {
      face.udp?.close();
      face.udp = undefined;
    }
  }

  close(): void {
    this.stopListening();
    for (const face of Object.values(this.#faces)) face.connections.close();
    for (const listener of this.#listeners) listener.close();
  }

  #face(address: Address, side: Side | undefined): Face {
    const connections = new SipConnections(address.host, (data, from) => this.#onSip(data, from, side), {
      secureContext: this.#secureContext,
      isServer: (host) => this.protocol.host.knownServers().some((server) => server.host === host),
      onError: (peer, error) => this.protocol.refusals.drop('connection-failed', peer, error),
      onEnd: (connection, wasOpen) => this.protocol.onConnectionEnded(connection, wasOpen),
      isInUse: (connection) => this.protocol.isInUse(connection),
    });
    this.#accept('tcp', address, connections);
    return { address, side, connections, udp: undefined };
  }

  #accept(transport: Transport, address: Address, { accept }: SipConnections): void {
    const { host, refusals } = this.protocol;
    this.#listeners.push(new TcpListener(host, address, (socket) => accept(socket, transport), refusals));
  }

  #onSip(data: Uint8Array, from: SipAddress, side: Side | undefined): void {
    const { protocol } = this;
    // A browser on a server's machine, or behind a web proxy there, must not pass for that server.
    const at = isWebSocket(from) ? 'client' : side;
    if (protocol.host.isActive())
      protocol.refusals.guard('malformed', from, () => protocol.onSip(data, from, at));
  }

  #servingFace(side: Side): Face | undefined {
    const face = this.#faces[side];
    return this.protocol.host.isActive() && face.udp !== undefined ? face : undefined;
  }

  #send(data: Uint8Array, to: SipAddress, side: Side): void {
    const face = this.#servingFace(side);
    if (to.transport !== undefined) face?.connections.sendSip(data, to);
    else
      face?.udp?.send(data, to.port, to.host, (error) => {
        if (error !== null) this.protocol.refusals.drop('send-failed', to, error);
      });
  }
}
