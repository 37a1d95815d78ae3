import type { VirtualNode } from '@rserpool/virtual-network';
import type { Transport } from '../src/sessions/address.ts';
import { parseSip } from '../src/sessions/sip/sip-message.ts';
import type { SipMessage } from '../src/sessions/sip/sip-message.ts';
import { headerOf, headersOf, writeMessage } from '../src/sessions/text-message.ts';
import type { HeaderField, TextMessage } from '../src/sessions/text-message.ts';
import type { CallWorld } from './call-world.ts';
import type { ConnectionEnd, VirtualConnection } from './virtual-connection.ts';
import { sendUntilAnswered, shared } from './virtual-server.ts';
import type { VirtualServer } from './virtual-server.ts';

/** How many things happen to a phone before it is switched off. */
const events = 12;
/** Nothing rings for longer: phones refuse or cancel within two seconds. */
const ringingLimitMs = 45_000;

/**
 * A phone on TCP or a WebSocket that registers, is called, gets messages, calls, and loses its connection. It says everything once, and forgets
 * it. This class plays the part of its servers, too, which use UDP.
 */
export class OfficePhone implements ConnectionEnd {
  readonly node: VirtualNode;
  readonly id: string;
  readonly #world: CallWorld;
  readonly #neighbours: readonly OfficePhone[];
  readonly #transport: Transport;
  readonly #place: string;
  readonly #sentBy: string;
  #connection: VirtualConnection | undefined;
  #isOn = true;
  #requests = 0;
  /** The latest that a server has got, and the connection that it stands for. */
  #binding: { readonly path: string; readonly connection: VirtualConnection | undefined } | undefined;
  /** The connection of each REGISTER, by Call-ID. */
  readonly #registeredOn = new Map<string, VirtualConnection | undefined>();
  readonly #received = new Set<string>();
  /** What a server does with the messages of a call, by Call-ID and server. */
  readonly #waits = new Map<string, (message: SipMessage) => void>();

  /** Two phones and two browsers behind one NAT, which gives each connection the lowest free port from 5060 on. */
  static office(world: CallWorld, host: string): readonly OfficePhone[] {
    const node = world.network.node(host);
    const phones: OfficePhone[] = [];
    for (const number of [1, 2, 3, 4]) phones.push(new OfficePhone(world, node, number, phones));
    return phones;
  }

  private constructor(
    world: CallWorld,
    node: VirtualNode,
    number: number,
    neighbours: readonly OfficePhone[],
  ) {
    this.#world = world;
    this.node = node;
    this.id = `phone-${node.address}.${number}`;
    this.#transport = number <= 2 ? 'tcp' : number === 3 ? 'ws' : 'wss';
    this.#place = this.#transport === 'tcp' ? `192.168.1.${number}:5060` : `browser${number}.invalid`;
    this.#sentBy = `${this.#transport.toUpperCase()} ${this.#place}`;
    this.#neighbours = neighbours;
    this.#connect();
    this.#live(events);
  }

  onData(data: Uint8Array): void {
    const message = parseSip(data);
    if (message === undefined) return;
    const { callId, method, status } = message;
    if (!callId.startsWith(`${this.id}/`)) this.#violation("gets its neighbour's message");
    else if (status !== undefined) {
      if (method === 'INVITE' && status >= 300) this.#send(sameTransaction('ACK', message));
    } else if (method === 'CANCEL') this.#send(responseTo(message, '200 OK'));
    else if (method !== 'ACK') {
      if (this.#received.has(callId)) this.#violation(`gets a request twice: ${method}`);
      this.#received.add(callId);
      this.#send(responseTo(message, method === 'INVITE' ? '180 Ringing' : '200 OK'));
      const connection = this.#connection;
      if (method === 'INVITE')
        this.#within(2_000, () => connection?.send(writeMessage(responseTo(message, '486 Busy Here')), this));
    }
  }

  onEnd(): void {
    this.#connection = undefined;
    this.#within(4_000, () => this.#connect());
  }

  /** A server has got a message with one of this phone's Call-IDs. */
  atServer(message: SipMessage, server: VirtualServer): void {
    const { callId, method, status } = message;
    const wait = this.#waits.get(`${callId} ${server.elementId}`);
    if (wait !== undefined) wait(message);
    else if (status !== undefined) return;
    else if (method === 'INVITE') this.#ring(message, server);
    else if (method === 'REGISTER') {
      const path = message.headers.find(([name]) => name === 'Path')?.[1] ?? '';
      this.#binding = { path, connection: this.#registeredOn.get(callId) };
      this.#sendAs(server, responseTo(message, '200 OK'));
    }
  }

  #live(left: number): void {
    this.#within(2_500, () => {
      const event = this.#world.random.nextUint32() % 6;
      this.#isOn = left > 0;
      // Its keep-alive meets a reset if another dispatcher has the address by now.
      if (!this.#isOn || event === 0 || this.#connection?.dispatcher !== this.#world.serving)
        this.#connection?.end();
      if (event === 1) this.#call();
      else if (event > 1) this.#beAsked(event < 4 ? 'MESSAGE' : 'INVITE');
      if (this.#isOn) this.#live(left - 1);
    });
  }

  #connect(): void {
    if (!this.#isOn) return;
    let port = 5060;
    while (this.#neighbours.some((phone) => phone.#connection?.peer.port === port)) port++;
    this.#connection = this.#world.serving?.accept(
      { host: this.node.address, port, transport: this.#transport },
      this,
    );
    if (this.#connection === undefined) {
      this.onEnd();
      return;
    }
    const register = this.#request('REGISTER', this.#sentBy, 'sip:example.org', ['Expires', '40']);
    this.#registeredOn.set(headerOf(register, 'Call-ID'), this.#connection);
    this.#send(register);
  }

  /** It calls, and gives up. Without the connection that it has called over, it says nothing more, until it is switched off. */
  #call(): void {
    const connection = this.#connection;
    const invite = this.#request('INVITE', this.#sentBy, 'sip:nobody@example.org');
    this.#send(invite);
    this.#within(2_000, () => {
      if (connection?.isOpen === true) this.#send(sameTransaction('CANCEL', invite));
    });
  }

  /** A server lets the phone's call ring until it is cancelled. */
  #ring(invite: SipMessage, server: VirtualServer): void {
    let isRinging = true;
    const onMessage = (request: SipMessage): void => {
      if (request.method === 'ACK') return;
      isRinging &&= request.method !== 'CANCEL';
      if (request.method === 'CANCEL') this.#sendAs(server, responseTo(request, '200 OK'));
      this.#sendAs(server, responseTo(invite, isRinging ? '180 Ringing' : '487 Request Terminated'));
    };
    this.#waits.set(`${invite.callId} ${server.elementId}`, onMessage);
    onMessage(invite);
    const check = (): void => {
      if (isRinging && !server.isPassedOver(invite.callId)) this.#violation('rings at its server for ever');
    };
    this.#world.clock.setTimer(events * 2_500 + ringingLimitMs, check, server.node);
  }

  /** A server sends a request along the phone's Path. */
  #beAsked(method: 'INVITE' | 'MESSAGE'): void {
    const { servers, random, clock } = this.#world;
    const server = servers[random.nextUint32() % servers.length];
    if (this.#binding === undefined || server?.node.alive !== true) return;
    const { path, connection } = this.#binding;
    const request = this.#request(method, `UDP ${server.host}`, this.#contact, ['Route', path]);
    let isAnswered = false;
    const stop = sendUntilAnswered(
      this.#world,
      server.node,
      () => this.#sendAs(server, request),
      () => this.#violation(`its server gets no answer to ${method}`),
    );
    const onMessage = (response: SipMessage): void => {
      const { status = 0 } = response;
      if (status >= 200 || method === 'INVITE') stop();
      if (status < 200) return;
      if (method === 'INVITE') this.#sendAs(server, sameTransaction('ACK', response));
      if (isAnswered) return;
      isAnswered = true;
      const hasFailed = connection?.isOpen !== true || connection.dispatcher !== this.#world.serving;
      if (status !== (method === 'INVITE' ? 486 : 200) && !(status === 430 && hasFailed))
        this.#violation(`its server gets ${status} for ${method}`);
      else this.#world.officeAnswers.add(`${this.#transport} ${method} ${status}`);
    };
    this.#waits.set(`${headerOf(request, 'Call-ID')} ${server.elementId}`, onMessage);
    const check = (): void => {
      if (!isAnswered) this.#violation('rings for ever');
    };
    clock.setTimer(ringingLimitMs, check, server.node);
  }

  get #contact(): string {
    return `sip:${this.id}@${this.#place};transport=${this.#transport === 'tcp' ? 'tcp' : 'ws'}`;
  }

  #request(method: string, sentBy: string, uri: string, ...more: readonly HeaderField[]): TextMessage {
    const number = ++this.#requests;
    const headers: HeaderField[] = [
      ['Via', `SIP/2.0/${sentBy};branch=z9hG4bK${number}`],
      ['From', '<sip:a@example.org>;tag=caller'],
      ['To', `<sip:${this.id}@example.org>`],
      ['Call-ID', `${this.id}/${number}`],
      ['CSeq', `1 ${method}`],
      ['Contact', `<${this.#contact}>`],
    ];
    return { start: `${method} ${uri} SIP/2.0`, headers: [...headers, ...more], body: '' };
  }

  #send(message: TextMessage): void {
    this.#connection?.send(writeMessage(message), this);
  }

  #sendAs(server: VirtualServer, message: TextMessage): void {
    this.#world.send(writeMessage(message), server, shared);
  }

  #within(limitMs: number, act: () => void): void {
    this.#world.clock.setTimer(this.#world.random.nextBetween(0, limitMs), act, this.node);
  }

  #violation(text: string): void {
    this.#world.violate(this.id, text);
  }
}

export function responseTo(request: TextMessage, status: string): TextMessage {
  const headers = headersOf(request, ['Via', 'From', 'Call-ID', 'CSeq', 'Record-Route', 'Contact']);
  return {
    start: `SIP/2.0 ${status}`,
    headers: [...headers, ['To', `${headerOf(request, 'To')};tag=callee`]],
    body: '',
  };
}

/** @param message an INVITE, or its refusal */
export function sameTransaction(method: 'ACK' | 'CANCEL', message: TextMessage): TextMessage {
  const headers = headersOf(message, ['Via', 'From', 'To', 'Call-ID']);
  return {
    start: `${method} sip:nobody@example.org SIP/2.0`,
    headers: [...headers, ['CSeq', `1 ${method}`]],
    body: '',
  };
}
