import { PoisonRule } from '@rserpool/pool-engine/internal';
import type { RefusalReason } from '../../admission/admission-control.ts';
import { addressText, isSameAddress } from '../address.ts';
import type { Address } from '../address.ts';
import { callKey, plainSession } from '../call.ts';
import type { Call, EndReason, Side, SipServer } from '../call.ts';
import { MessageReader } from '../message-reader.ts';
import type { Part } from '../message-reader.ts';
import { hostFor } from '../protocol.ts';
import type { Protocol } from '../protocol.ts';
import { headerOf, parseMessage, writeMessage } from '../text-message.ts';
import type { TextMessage } from '../text-message.ts';
import type { CallUsers } from './call-users.ts';
import type { ClientConnections } from './client-connections.ts';
import { isLasting, isPath } from './lasting-sessions.ts';
import type { LastingSessions } from './lasting-sessions.ts';
import { authorityOf, isAccepted, pathOf, refusalOf, urlOf, withAuthority } from './rtsp-message.ts';
import { RtspStreams } from './rtsp-streams.ts';

/** Bytes that a client may send before its server has answered. */
const maxEarlyBytes = 262_144;
const rtspPort = 554;

/** The two connections of a session. */
export interface RtspConnections {
  toClient(data: Uint8Array): void;
  toServer(data: Uint8Array): void;
  /** Connects to a server, instead of an earlier one. */
  connect(server: Address): void;
  /** Tells the server that the client will say no more. The server then decides when the session ends. */
  endToServer(): void;
  /** Ends both connections when what was sent has arrived. */
  close(): void;
  /** Resets the client's connection. */
  reset(): void;
}

/** What all connections of a dispatcher share. */
export interface RtspShared {
  readonly protocol: Protocol;
  readonly lasting: LastingSessions;
  readonly users: CallUsers<RtspSession>;
  readonly listed: ClientConnections;
}

/** What the connection of a client carries: requests and responses in both directions, and packets of streams between them. */
export class RtspSession {
  readonly #protocol: Protocol;
  readonly #lasting: LastingSessions;
  readonly #users: CallUsers<RtspSession>;
  readonly #listed: ClientConnections;
  readonly #client: Address;
  readonly #connections: RtspConnections;
  readonly #fromClient = new MessageReader('rtsp');
  #fromServer = new MessageReader('rtsp');
  /** Of its call in the table; empty while it has none. */
  #key = '';
  /** While it has a server. */
  #streams: RtspStreams | undefined;
  /** The first request, until a server has answered it. Until then, another server may get it. */
  #first: TextMessage | undefined;
  /** Servers that have died before they said anything. */
  readonly #deadServers = new Set<number>();
  /** Those of them that had got the first request. A new first request starts a new count. */
  #losses = PoisonRule.withoutPauses();
  /** Whether the connection to the present server has opened. Until then, that server has got nothing. */
  #isConnected = false;
  /** Its server has state for it, so it cannot move to another one. */
  #isBound = false;
  /** The ANNOUNCE that waits for its answer. */
  #announce: TextMessage | undefined;
  /** The latest PLAY, RECORD or PAUSE, by its CSeq. */
  #startOrPause: { readonly number: string; readonly starts: boolean } | undefined;
  #isReading = false;
  #hasClientSpoken = false;
  #hasClientEnded = false;
  #isOver = false;
  /** `host:port` by which the client calls us. */
  #ownName: string;

  constructor(
    { protocol, lasting, users, listed }: RtspShared,
    client: Address,
    connections: RtspConnections,
  ) {
    this.#protocol = protocol;
    this.#lasting = lasting;
    this.#users = users;
    this.#listed = listed;
    this.#client = client;
    this.#connections = connections;
    this.#ownName = addressText({
      host: hostFor('client', protocol.options),
      port: protocol.options.address.port,
    });
  }

  onClientData(data: Uint8Array): void {
    if (!this.#hasClientSpoken) this.#listed.onUsed(this.#client);
    this.#hasClientSpoken = true;
    this.#fromClient.push(data);
    if (this.#isWaiting() && this.#fromClient.heldBytes > maxEarlyBytes) this.end();
    this.#readClient();
  }

  /** The client has closed its sending half. */
  onClientEnd(): void {
    this.#hasClientEnded = true;
    this.#readClient();
  }

  onServerConnected(): void {
    this.#isConnected = true;
  }

  onServerData(data: Uint8Array): void {
    this.#fromServer.push(data);
    for (let part = this.#next('server'); part !== undefined; part = this.#next('server'))
      if (part.kind === 'frames') this.#passFrames(part, 'server');
      else if (part.kind === 'message') this.#onServerMessage(part.data);
  }

  /** The connection to the server has ended, or the server is dead. */
  onServerClosed(reason: EndReason = 'closed'): void {
    const { server } = this.#protocol.calls.get(this.#key) ?? {};
    if (this.#first === undefined || server === undefined) {
      this.end(reason);
      return;
    }
    this.#deadServers.add(server.elementId);
    if (this.#isConnected) this.#losses.onLoss({ serverName: addressText(server) });
    if (this.#losses.isExhausted) this.#giveUp(this.#first);
    else this.#findServer(this.#first);
  }

  /** Both connections close. */
  end(reason: EndReason = 'closed'): void {
    if (this.#isOver) return;
    this.#isOver = true;
    this.#leaveCall(reason);
    this.#connections.close();
  }

  /** The call ends, unless it is lasting or has another connection. @param reason without it, the call gets no record */
  #leaveCall(reason?: EndReason): void {
    const { calls } = this.#protocol;
    const key = this.#key;
    this.#key = '';
    this.#users.delete(key, this);
    if (!isLasting(calls.get(key)) && this.#users.of(key).length === 0) calls.remove(key, reason);
  }

  #passFrames({ data, frames = 0 }: Part, from: Side): void {
    this.#protocol.calls.countMedia(this.#key, from, frames);
    if (from === 'client') this.#connections.toServer(data);
    else this.#connections.toClient(data);
  }

  #next(from: Side): Part | undefined {
    try {
      return this.#isOver ? undefined : (from === 'client' ? this.#fromClient : this.#fromServer).next();
    } catch {
      this.#endMalformed(from);
      return undefined;
    }
  }

  /** Nobody can tell where the next message begins. */
  #endMalformed(from: Side): void {
    const { calls, refusals } = this.#protocol;
    const server = from === 'server' ? calls.get(this.#key)?.server : undefined;
    const cause = new Error(`the ${from} has sent something that is not RTSP, or too long`);
    refusals.drop('malformed', server ?? this.#client, cause);
    this.end();
  }

  /** Whether further requests have to wait. */
  #isWaiting(): boolean {
    return this.#first !== undefined;
  }

  #readClient(): void {
    if (this.#isReading) return;
    this.#isReading = true;
    while (!this.#isWaiting()) {
      const part = this.#next('client');
      if (part === undefined) break;
      if (part.kind === 'message') this.#onClientMessage(part.data);
      else if (part.kind === 'frames' && this.#streams !== undefined) this.#passFrames(part, 'client');
    }
    this.#isReading = false;
    if (!this.#hasClientEnded || this.#isWaiting()) return;
    if (this.#streams === undefined) this.end();
    else this.#connections.endToServer();
  }

  #onClientMessage(data: Uint8Array): void {
    const message = parseMessage(data);
    const named = message && !this.#isBound ? this.#lasting.find(message, this.#client.host) : undefined;
    if (message === undefined) this.#endMalformed('client');
    else if (named === 'ambiguous') this.#refuseAmbiguous(message);
    else if (named !== undefined) this.#resume(message, named);
    else if (this.#streams === undefined || this.#isAtWrongServer(message)) this.#findServer(message);
    else this.#toServer(message, this.#streams);
  }

  /** The server to which somebody publishes what a request is about. */
  #publisherOf(request: TextMessage): SipServer | undefined {
    // The URL of a track continues that of its presentation.
    for (let path = pathOf(request); path !== ''; path = path.slice(0, path.lastIndexOf('/'))) {
      const server = this.#protocol.calls.about(path).at(-1)?.server;
      if (server !== undefined && !this.#deadServers.has(server.elementId)) return server;
      if (!request.start.startsWith('SETUP ')) break;
    }
    return undefined;
  }

  /** Many players name the path only after OPTIONS. */
  #isAtWrongServer(request: TextMessage): boolean {
    const publisher = this.#isBound ? undefined : this.#publisherOf(request);
    return publisher !== undefined && !isSameAddress(publisher, this.#protocol.calls.get(this.#key)?.server);
  }

  /** @param request the first one that the server gets */
  #findServer(request: TextMessage): void {
    const { host, calls, admission } = this.#protocol;
    if (request !== this.#first) this.#losses = PoisonRule.withoutPauses();
    this.#first = request;
    this.#leaveCall();
    const choose = (servers: readonly SipServer[]): void => {
      if (this.#isOver) return;
      const alive = servers.filter(({ elementId }) => !this.#deadServers.has(elementId));
      const publisher = this.#publisherOf(request);
      const server = admission.choose(publisher === undefined ? alive : [publisher], (elementId) =>
        calls.countOf(elementId),
      );
      if (typeof server === 'string') this.#refuse(request, server);
      else this.#begin(request, server);
    };
    host.findServers(choose, this.#losses.recent > 0);
  }

  #begin(request: TextMessage, server: SipServer): void {
    const { host, calls } = this.#protocol;
    const first = plainSession(addressText(this.#client), this.#client, server, host.dateMs());
    // A lasting session may have begun on an earlier connection from the same port.
    const leg = Math.max(-1, ...calls.legs(first.id).map((other) => other.leg ?? 0)) + 1;
    const call = leg === 0 ? first : { ...first, leg };
    calls.put(call);
    this.#join(request, call);
  }

  /** Goes on with a session that began on another connection. Its server has admitted it already. */
  #resume(request: TextMessage, call: Call): void {
    this.#leaveCall();
    this.#isBound = true;
    this.#lasting.move(call, this.#client);
    this.#join(request, call);
  }

  #join(request: TextMessage, call: Call): void {
    const { host, calls, options } = this.#protocol;
    this.#key = callKey(call);
    this.#fromServer = new MessageReader('rtsp');
    const shared = this.#users.add(call, this);
    this.#streams = new RtspStreams(calls, this.#key, options, () => host.takePorts(), shared);
    this.#isConnected = false;
    this.#connections.connect(call.server);
    this.#toServer(request, this.#streams);
  }

  #toServer(message: TextMessage, streams: RtspStreams): void {
    this.#ownName = authorityOf(urlOf(message)) ?? this.#ownName;
    if (message.start.startsWith('ANNOUNCE ')) this.#announce = message;
    if (/^(?:PLAY|RECORD|PAUSE) /.test(message.start))
      this.#startOrPause = { number: headerOf(message, 'CSeq'), starts: !message.start.startsWith('PAUSE') };
    if (!this.#isBound && /^(?:ANNOUNCE|SETUP) /.test(message.start)) {
      this.#isBound = true;
      this.#change({ uri: pathOf(message) });
    }
    const request = streams.request(message);
    if (request === undefined) this.#refuse(message, 'no-port');
    else this.#connections.toServer(writeMessage(request));
  }

  #onServerMessage(data: Uint8Array): void {
    const message = parseMessage(data);
    const { server, topics = [] } = this.#protocol.calls.get(this.#key) ?? {};
    if (message === undefined || server === undefined) {
      if (message === undefined) this.#endMalformed('server');
      else this.end();
      return;
    }
    if (
      this.#announce !== undefined &&
      headerOf(this.#announce, 'CSeq') === headerOf(message, 'CSeq') &&
      isAccepted(message) === true
    )
      this.#change({ topics: [pathOf(this.#announce), ...topics.filter((topic) => !isPath(topic))] });
    const name = addressText(server);
    const names = server.port === rtspPort ? [name, name.replace(/:554$/, '')] : [name];
    const answer = this.#streams?.answer(message) ?? message;
    if (isAccepted(message) === true)
      this.#lasting.onAccepted(
        this.#key,
        message,
        this.#streams?.udpUrls,
        headerOf(message, 'CSeq') === this.#startOrPause?.number ? this.#startOrPause.starts : undefined,
      );
    this.#connections.toClient(writeMessage(withAuthority(answer, names, this.#ownName)));
    this.#first = undefined;
    this.#readClient();
  }

  #change(change: Pick<Call, 'topics' | 'uri'>): void {
    const { calls } = this.#protocol;
    const call = calls.get(this.#key);
    if (call !== undefined) calls.put({ ...call, ...change });
  }

  /** The dispatcher cannot pause a request, so it stops at the second loss. Requests that wait behind this one end with the connection. */
  #giveUp(request: TextMessage): void {
    const [method = ''] = request.start.split(' ', 1);
    const path = pathOf(request).replace(/;.*/, '');
    this.#protocol.refusals.giveUp(method, { path }, this.#client, this.#losses.serverNames);
    this.#connections.toClient(refusalOf(request, '500 Internal Server Error'));
    this.end('server-lost');
  }

  /** At the wrong server, the request would act on another viewer's session. */
  #refuseAmbiguous(request: TextMessage): void {
    const cause = new Error('several servers have given this RTSP session ID to the same host');
    this.#protocol.refusals.drop('unknown-dialog', this.#client, cause);
    this.#connections.toClient(refusalOf(request, '454 Session Not Found'));
  }

  /** Answers a request ourselves. */
  #refuse(request: TextMessage, reason: RefusalReason): void {
    this.#protocol.refusals.counts[reason]++;
    const status = reason === 'no-server' ? '503 Service Unavailable' : '453 Not Enough Bandwidth';
    this.#connections.toClient(refusalOf(request, status));
    if (request === this.#first) this.#first = this.#streams = undefined;
    this.#readClient();
  }
}
