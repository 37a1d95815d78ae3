import type { VirtualNode } from '@rserpool/virtual-network';
import { audioDescription } from '../src/demo/answering-server.ts';
import { isAbandoned, isLiveCall } from '../src/sessions/call.ts';
import { parseSip } from '../src/sessions/sip/sip-message.ts';
import type { SipMessage } from '../src/sessions/sip/sip-message.ts';
import { headerOf, withHeader, writeMessage } from '../src/sessions/text-message.ts';
import type { HeaderField, TextMessage } from '../src/sessions/text-message.ts';
import type { CallWorld } from './call-world.ts';
import type { ConnectionEnd, VirtualConnection } from './virtual-connection.ts';
import { responseTo } from './virtual-office.ts';
import { sendUntilAnswered, shared } from './virtual-server.ts';
import type { VirtualServer } from './virtual-server.ts';

/** The NATs and web proxies that all phones share. */
const networks = ['198.19.2.1', '198.19.2.2'] as const;
/** A phone changes networks during this first part of its life. */
const roamingMs = 30_000;
const registerAgainMs = 5_000;
const giveUpDiallingMs = 40_000;
/** By this time after its end, a call must have stopped counting, and its BYE must have arrived. */
const noticedWithinMs = 60_000;
const sdpType: HeaderField = ['Content-Type', 'application/sdp'];

export interface Account {
  readonly addressOfRecord: string;
  readonly contact: string;
  readonly instance?: string;
  readonly transport: 'tcp' | 'ws';
  readonly hasPassword: boolean;
}

type State = 'idle' | 'dialling' | 'talking' | 'tab closed' | 'call discarded' | 'awaiting BYE' | 'got BYE';

/** A phone that makes one call, changes networks, and may vanish or discard its call. This class plays the part of its servers, too. */
export class RoamingPhone implements ConnectionEnd {
  readonly node: VirtualNode;
  readonly id: string;
  state: State = 'idle';
  readonly #world: CallWorld;
  readonly #account: Account;
  readonly #callId: string;
  readonly #startMs: number;
  #stateSinceMs = 0;
  #connection: VirtualConnection | undefined;
  /** Infinity once a REGISTER over the present connection has been accepted. */
  #registerAtMs = 0;
  #requests = 0;
  /** The last CSeq that it has got within its call. */
  #remoteCseq = -1;
  #serverHost = '';
  /** Ends a server's retransmissions, by its host and the method. */
  readonly #stops = new Map<string, () => void>();

  constructor(world: CallWorld, node: VirtualNode, account: Account) {
    this.#world = world;
    this.node = node;
    this.#account = account;
    this.#startMs = world.clock.nowMs;
    this.id = `roamer-${world.roamingPhones.size}`;
    this.#callId = `${this.id}/call`;
    this.#live();
  }

  onData(data: Uint8Array, connection: VirtualConnection): void {
    const message = parseSip(data);
    if (message === undefined || connection !== this.#connection) return;
    if (!message.callId.startsWith(`${this.id}/`))
      this.#world.violate(this.id, "gets another phone's message");
    else if (message.status === undefined) this.#onRequest(message);
    else if (message.status !== 200) return;
    else if (message.method === 'REGISTER') this.#registerAtMs = Infinity;
    else {
      this.#serverHost = message.toTag;
      this.#send(this.#request('ACK', this.#callId, headerOf(message, 'To')));
      if (this.state === 'dialling') this.#enter('talking');
    }
  }

  onEnd(connection: VirtualConnection): void {
    if (connection === this.#connection) this.#connection = undefined;
  }

  /** A server has got a message with one of this phone's Call-IDs. */
  atServer(message: SipMessage, server: VirtualServer): void {
    const { method, status } = message;
    if (status !== undefined) this.#stops.get(`${server.host} ${method}`)?.();
    else if (method === 'ACK') this.#stops.get(`${server.host} INVITE`)?.();
    else if (method === 'INVITE') {
      const { start, headers } = responseTo(message, '200 OK');
      const tagged = withHeader(headers, 'To', `${headerOf(message, 'To')};tag=${server.host}`);
      const own = [...withHeader(tagged, 'Contact', `<sip:${server.host}>`), sdpType];
      this.#repeatAs(server, method, { start, headers: own, body: audioDescription(server) });
    } else {
      const response = responseTo(message, this.#account.hasPassword ? '200 OK' : '401 Unauthorized');
      this.#world.send(writeMessage(response), server, shared);
    }
  }

  #live(): void {
    const { clock, random, serving } = this.#world;
    clock.setTimer(random.nextBetween(0, 2_000), () => this.#live(), this.node);
    this.#check();
    if (this.state === 'tab closed') return;
    if (this.#connection?.dispatcher !== serving) this.#disconnect(0);
    if (clock.nowMs - this.#startMs < roamingMs) this.#roam();
    else if (this.state === 'dialling' && clock.nowMs - this.#stateSinceMs > giveUpDiallingMs)
      this.#leave('tab closed');
    this.#stayRegistered();
  }

  #roam(): void {
    const event = this.#world.random.nextUint32() % 40;
    if (event < 6) this.#leave();
    else if (this.state === 'idle' && this.#connection !== undefined && this.#registerAtMs === Infinity) {
      const { start, headers } = this.#request('INVITE', this.#callId, '<sip:service@example.org>');
      this.#send({ start, headers: [...headers, sdpType], body: audioDescription(this.#connection.peer) });
      this.#enter('dialling');
    } else if (this.state !== 'talking') return;
    else if (event === 6) this.#leave('tab closed');
    else if (event === 7) this.#leave('call discarded');
    else if (event === 8) {
      this.#leave('awaiting BYE');
      this.#world.clock.setTimer(this.#world.random.nextExponential(20), () => this.#hangUpAsServer());
    }
  }

  /** Loses its connection. After a change of networks, only an unanswered ping tells the dispatcher. */
  #leave(state?: State): void {
    const { random } = this.#world;
    const isNoticed = state === 'tab closed' || random.nextUint32() % 2 === 0;
    // A tab that closes before it has registered again leaves its call on an earlier connection, which must have ended too.
    if (state === 'tab closed' && this.state === 'talking' && this.#registerAtMs !== Infinity) return;
    this.#disconnect(isNoticed ? 0 : random.nextBetween(20_000, 40_000));
    if (state !== undefined) this.#enter(state);
  }

  #disconnect(noticedAfterMs: number): void {
    const connection = this.#connection;
    this.#connection = undefined;
    this.#registerAtMs = 0;
    this.#world.clock.setTimer(noticedAfterMs, () => connection?.end());
  }

  #stayRegistered(): void {
    const { clock, random, serving, connectionCount } = this.#world;
    const { addressOfRecord, transport } = this.#account;
    if (this.state === 'tab closed') return;
    if (this.#connection === undefined) {
      const host = networks[random.nextUint32() % 2 === 0 ? 0 : 1];
      this.#connection = serving?.accept({ host, port: 10_000 + connectionCount, transport }, this);
      this.#registerAtMs = 0;
    }
    if (clock.nowMs < this.#registerAtMs) return;
    this.#registerAtMs = clock.nowMs + registerAgainMs;
    this.#send(this.#request('REGISTER', `${this.id}/${this.#requests}`, `<${addressOfRecord}>`));
  }

  #check(): void {
    const { clock, serving } = this.#world;
    if (serving?.isActive !== true || this.state === 'idle' || this.state === 'dialling') return;
    const counts = serving.dispatcher.calls
      .legs(this.#callId)
      .some((leg) => isLiveCall(leg) && !isAbandoned(leg));
    if (clock.nowMs - this.#stateSinceMs < noticedWithinMs) return;
    if (this.state === 'awaiting BYE') this.#world.violate(this.id, 'never gets its BYE');
    else if (counts !== (this.state === 'talking'))
      this.#world.violate(
        this.id,
        counts ? `its call still counts (${this.state})` : 'its call does not count',
      );
  }

  /** RFC 3261 section 12.2.2. */
  #onRequest(request: SipMessage): void {
    if (this.state !== 'talking' && this.state !== 'awaiting BYE') this.#respond(request, '481 No Such Call');
    else if (request.cseq < this.#remoteCseq) this.#respond(request, '500 Out Of Order');
    else {
      this.#remoteCseq = request.cseq;
      this.#respond(request, '200 OK');
      if (request.method !== 'BYE') return;
      if (this.state === 'talking') this.#world.violate(this.id, 'gets a BYE that nobody has sent');
      this.#enter('got BYE');
    }
  }

  #hangUpAsServer(): void {
    const server = this.#world.servers.find(({ host }) => host === this.#serverHost);
    if (server === undefined) throw new Error(`${this.id} has no server`);
    const headers: HeaderField[] = [
      ['Via', `SIP/2.0/UDP ${server.host};branch=z9hG4bKbye`],
      ['From', `<sip:service@example.org>;tag=${server.host}`],
      ['To', `<${this.#account.addressOfRecord}>;tag=caller`],
      ['Call-ID', this.#callId],
      ['CSeq', '1 BYE'],
    ];
    this.#repeatAs(server, 'BYE', { start: `BYE ${this.#account.contact} SIP/2.0`, headers, body: '' });
  }

  #repeatAs(server: VirtualServer, method: string, message: TextMessage): void {
    const key = `${server.host} ${method}`;
    const send = (): void => this.#world.send(writeMessage(message), server, shared);
    if (!this.#stops.has(key))
      this.#stops.set(
        key,
        sendUntilAnswered(this.#world, server.node, send, () => undefined),
      );
  }

  #request(method: string, callId: string, to: string): TextMessage {
    const { addressOfRecord, contact, instance, transport } = this.#account;
    const binding =
      instance === undefined ? `<${contact}>` : `<${contact}>;reg-id=1;+sip.instance="<${instance}>"`;
    const headers: HeaderField[] = [
      ['Via', `SIP/2.0/${transport.toUpperCase()} 192.168.1.2;branch=z9hG4bK${++this.#requests}`],
      ['From', `<${addressOfRecord}>;tag=caller`],
      ['To', to],
      ['Call-ID', callId],
      ['CSeq', `1 ${method}`],
      ['Contact', method === 'REGISTER' ? binding : `<${contact};ob>`],
    ];
    return { start: `${method} sip:service@example.org SIP/2.0`, headers, body: '' };
  }

  #respond(request: SipMessage, status: string): void {
    const response = responseTo(request, status);
    this.#send({ ...response, headers: withHeader(response.headers, 'To', headerOf(request, 'To')) });
  }

  #send(message: TextMessage): void {
    this.#connection?.send(writeMessage(message), this);
  }

  #enter(state: State): void {
    this.state = state;
    this.#stateSinceMs = this.#world.clock.nowMs;
  }
}
