import type { Host } from '@rserpool/core';
import type { AdmissionControl, RefusalReason } from '../../admission/admission-control.ts';
import type { Refusals } from '../../admission/refusals.ts';
import { addressText } from '../address.ts';
import type { Address } from '../address.ts';
import type { SipServer } from '../call.ts';
import type { CallTable } from '../call-table.ts';
import { MessageReader } from '../message-reader.ts';
import type { Part } from '../message-reader.ts';
import type { DispatcherHost, DispatcherOptions } from '../sip/dispatcher.ts';
import { parseMessage, writeMessage } from '../text-message.ts';
import type { TextMessage } from '../text-message.ts';
import { authorityOf, refusalOf, urlOf, withAuthority } from './rtsp-message.ts';
import { RtspStreams } from './rtsp-streams.ts';

/** Bytes that a client may send before its server has answered. */
const maxEarlyBytes = 262_144;
const rtspPort = 554;

/** What all sessions share. */
export interface RtspSurroundings {
  readonly host: Host & Pick<DispatcherHost, 'takePorts' | 'findServers'>;
  readonly options: DispatcherOptions;
  readonly calls: CallTable;
  readonly admission: AdmissionControl;
  readonly refusals: Refusals;
}

/** The two connections of a session. */
export interface RtspConnections {
  toClient(data: Uint8Array): void;
  toServer(data: Uint8Array): void;
  /** Connects to a server, instead of an earlier one. */
  connect(server: Address): void;
  /** Ends both connections when what was sent has arrived. */
  close(): void;
}

/** What the connection of a client carries: requests and responses in both directions, and packets of streams between them. */
export class RtspSession {
  readonly #surroundings: RtspSurroundings;
  readonly #client: Address;
  readonly #connections: RtspConnections;
  readonly #fromClient = new MessageReader();
  #fromServer = new MessageReader();
  /** While it has a server. */
  #streams: RtspStreams | undefined;
  /** The first request, until a server has answered it. Until then, another server may get it. */
  #first: TextMessage | undefined;
  /** Servers that have died before they said anything. */
  readonly #deadServers = new Set<number>();
  #isReading = false;
  #isOver = false;
  /** `host:port` by which the client calls us. */
  #ownName: string;

  constructor(surroundings: RtspSurroundings, client: Address, connections: RtspConnections) {
    this.#surroundings = surroundings;
    this.#client = client;
    this.#connections = connections;
    this.#ownName = addressText(surroundings.options.address);
  }

  /** Identifies it in the table of calls. */
  get id(): string {
    return addressText(this.#client);
  }

  onClientData(data: Uint8Array): void {
    this.#fromClient.push(data);
    if (this.#isWaiting() && this.#fromClient.heldBytes > maxEarlyBytes) this.end();
    this.#readClient();
  }

  onServerData(data: Uint8Array): void {
    this.#fromServer.push(data);
    for (let part = this.#next(this.#fromServer); part !== undefined; part = this.#next(this.#fromServer))
      if (part.kind === 'frames') this.#connections.toClient(part.data);
      else if (part.kind === 'message') this.#onServerMessage(part.data);
  }

  /** The connection to the server has ended, or the server is dead. */
  onServerClosed(): void {
    const { server } = this.#surroundings.calls.get(this.id) ?? {};
    if (this.#first === undefined || server === undefined) {
      this.end();
      return;
    }
    this.#deadServers.add(server.elementId);
    this.#findServer(this.#first);
  }

  /** Both connections close. */
  end(): void {
    if (this.#isOver) return;
    this.#isOver = true;
    this.#surroundings.calls.remove(this.id);
    this.#connections.close();
  }

  #next(reader: MessageReader): Part | undefined {
    try {
      return this.#isOver ? undefined : reader.next();
    } catch {
      this.end(); // nobody can tell where the next message begins
      return undefined;
    }
  }

  /** Whether further requests have to wait. */
  #isWaiting(): boolean {
    return this.#first !== undefined;
  }

  #readClient(): void {
    if (this.#isReading) return;
    this.#isReading = true;
    while (!this.#isWaiting()) {
      const part = this.#next(this.#fromClient);
      if (part === undefined) break;
      if (part.kind === 'message') this.#onClientMessage(part.data);
      else if (part.kind === 'frames' && this.#streams !== undefined) this.#connections.toServer(part.data);
    }
    this.#isReading = false;
  }

  #onClientMessage(data: Uint8Array): void {
    const message = parseMessage(data);
    if (message === undefined) this.end();
    else if (this.#streams === undefined) this.#findServer(message);
    else this.#toServer(message, this.#streams);
  }

  /** @param request the first one */
  #findServer(request: TextMessage): void {
    const { host, calls, admission } = this.#surroundings;
    this.#first = request;
    calls.remove(this.id);
    host.findServers((servers) => {
      if (this.#isOver) return;
      const alive = servers.filter(({ elementId }) => !this.#deadServers.has(elementId));
      const server = admission.choose(alive, (elementId) => calls.countOf(elementId));
      if (typeof server === 'string') this.#refuse(request, server);
      else this.#begin(request, server);
    });
  }

  #begin(request: TextMessage, server: SipServer): void {
    const { host, calls, options } = this.#surroundings;
    calls.put({
      ...{ id: this.id, state: 'established', server, client: this.#client, streams: [] },
      ...{ clientTag: '', serverTag: '', serverUri: '', request: [] }, // only SIP has these
    });
    this.#fromServer = new MessageReader();
    this.#streams = new RtspStreams(calls, this.id, options.address.host, () => host.takePorts());
    this.#connections.connect(server);
    this.#toServer(request, this.#streams);
  }

  #toServer(message: TextMessage, streams: RtspStreams): void {
    this.#ownName = authorityOf(urlOf(message)) ?? this.#ownName;
    const request = streams.request(message);
    if (request === undefined) this.#refuse(message, 'no-port');
    else this.#connections.toServer(writeMessage(request));
  }

  #onServerMessage(data: Uint8Array): void {
    const message = parseMessage(data);
    const { server } = this.#surroundings.calls.get(this.id) ?? {};
    if (message === undefined || server === undefined) {
      this.end();
      return;
    }
    const name = addressText(server);
    const names = server.port === rtspPort ? [name, name.replace(/:554$/, '')] : [name];
    const answer = this.#streams?.answer(message) ?? message;
    this.#connections.toClient(writeMessage(withAuthority(answer, names, this.#ownName)));
    this.#first = undefined;
    this.#readClient();
  }

  /** Answers a request ourselves. */
  #refuse(request: TextMessage, reason: RefusalReason): void {
    this.#surroundings.refusals.counts[reason]++;
    const status = reason === 'no-server' ? '503 Service Unavailable' : '453 Not Enough Bandwidth';
    this.#connections.toClient(refusalOf(request, status));
    if (request === this.#first) this.#first = this.#streams = undefined;
    this.#readClient();
  }
}
