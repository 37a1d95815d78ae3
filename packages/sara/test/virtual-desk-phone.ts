import type { VirtualNode } from '@rserpool/virtual-network';
import { parseSip } from '../src/sessions/sip/sip-message.ts';
import type { SipMessage } from '../src/sessions/sip/sip-message.ts';
import { headerOf, withHeader, writeMessage } from '../src/sessions/text-message.ts';
import type { HeaderField, TextMessage } from '../src/sessions/text-message.ts';
import type { CallWorld, Receiver } from './call-world.ts';
import type { ConnectionEnd, VirtualConnection } from './virtual-connection.ts';
import { responseTo, sameTransaction } from './virtual-office.ts';
import { sendUntilAnswered, shared } from './virtual-server.ts';
import type { VirtualServer } from './virtual-server.ts';

/** Things happen to a phone for the first part of its life. The rest is longer than any transaction. */
const [busyMs, lifeMs] = [20_000, 70_000];
/** A SUBSCRIBE without a NOTIFY has failed (RFC 6665 section 4.1.2.4, timer N). */
const timerNMs = 5_000;
const registerAgainMs = 5_000;
const place = '192.168.1.9:5060';

/** A subscription in the database of a server's host, which survives a restart. */
interface Watcher {
  readonly subscribe: SipMessage;
  /** The process that has notified last. */
  last: VirtualServer;
  /** The value of the lamp that the phone has confirmed. */
  confirmed: number;
  /** The process that waits for the response to a NOTIFY. */
  asking: VirtualServer | undefined;
  isDropped: boolean;
}

/**
 * A phone behind NAT that relies on what it is told. It never refreshes the subscription of its lamp, and on TCP it makes calls that it
 * never cancels. In the end, its lamp must be right, and no call may ring. This class plays the part of its servers, too.
 */
export class DeskPhone implements ConnectionEnd, Receiver {
  readonly node: VirtualNode;
  readonly id: string;
  readonly #world: CallWorld;
  readonly #transport: 'TCP' | 'UDP';
  readonly #startMs: number;
  #connection: VirtualConnection | undefined;
  /** When it repeats a REGISTER that no server has accepted. */
  #registerAtMs = Infinity;
  /** When it last had to register while no server took requests. */
  #strandedAtMs = -Infinity;
  #requests = 0;
  /** What the lamp should show. */
  #truth = 0;
  #subscription: { readonly id: string; readonly sinceMs: number; lamp?: number; host?: string } | undefined;
  /** The connection of each call that rings, by Call-ID. */
  readonly #ringing = new Map<string, VirtualConnection | undefined>();
  readonly #settled = new Set<string>();
  /** By Call-ID and host. */
  readonly #watchers = new Map<string, Watcher>();
  /** What a server does with an ACK or a response, by Call-ID, host and CSeq. */
  readonly #waits = new Map<string, (message: SipMessage) => void>();

  constructor(world: CallWorld, host: string, transport: 'TCP' | 'UDP') {
    this.#world = world;
    this.#transport = transport;
    this.#startMs = world.clock.nowMs;
    this.id = `desk-${host}`;
    this.node = world.network.node(host);
    world.attach(host, this);
    this.#live();
  }

  onDatagram(data: Uint8Array): void {
    this.onData(data);
  }

  onData(data: Uint8Array): void {
    const message = parseSip(data);
    if (message?.method === 'NOTIFY') this.#onNotify(message);
    if (message?.method === 'REGISTER' && message.status === 200) this.#registerAtMs = Infinity;
    if (message?.method !== 'INVITE') return;
    const { callId, status = 0 } = message;
    if (status >= 300) {
      this.#send(sameTransaction('ACK', message));
      if ((this.#ringing.get(callId) ?? this.#connection) !== this.#connection)
        this.#world.deskEvents.add('refused on a new connection');
      this.#ringing.delete(callId);
      this.#settled.add(callId);
    } else if (!this.#settled.has(callId)) this.#ringing.set(callId, this.#connection);
  }

  onEnd(connection: VirtualConnection): void {
    if (connection === this.#connection) this.#connection = undefined;
  }

  /** A server has got a message with one of this phone's Call-IDs. */
  atServer(message: SipMessage, server: VirtualServer): void {
    const { callId, method, status, cseq } = message;
    const key = `${callId} ${server.host}`;
    if (status !== undefined || method === 'ACK') this.#waits.get(`${key} ${cseq}`)?.(message);
    else if (method === 'INVITE') this.#refuse(message, server, `${key} ${cseq}`);
    else this.#respondAs(server, message, '200 OK');
    if (method === 'SUBSCRIBE' && !this.#watchers.has(key))
      this.#watchers.set(key, {
        subscribe: message,
        last: server,
        confirmed: -1,
        asking: undefined,
        isDropped: false,
      });
  }

  #live(): void {
    const { clock, random, serving } = this.#world;
    const ageMs = clock.nowMs - this.#startMs;
    if (this.#world.isPoolEmpty && this.#registerAtMs < Infinity) this.#strandedAtMs = clock.nowMs;
    // A new connection must get nothing until a server has accepted its REGISTER, so the verdict waits until one could.
    if (ageMs > lifeMs && clock.nowMs - this.#strandedAtMs >= 2 * registerAgainMs) {
      this.#judge();
      this.#connection?.end();
      return;
    }
    for (const watcher of this.#watchers.values()) this.#notify(watcher);
    const event = ageMs < busyMs ? random.nextUint32() % 5 : -1;
    if (event === 0 || this.#connection?.dispatcher !== serving) this.#connection?.end();
    if (clock.nowMs > this.#registerAtMs) this.#register();
    if (event === 1) this.#truth++;
    const { lamp, sinceMs = -Infinity } = this.#subscription ?? {};
    if (this.#transport === 'TCP' && this.#connection === undefined) {
      if (event < 3) this.#connect();
    } else if (lamp === undefined && clock.nowMs - sinceMs > timerNMs)
      this.#subscription = { id: this.#ask('SUBSCRIBE'), sinceMs: clock.nowMs };
    else if (event > 2 && this.#transport === 'TCP') this.#ask('INVITE');
    clock.setTimer(random.nextBetween(0, 2_000), () => this.#live(), this.node);
  }

  #judge(): void {
    const { lamp = this.#truth, host } = this.#subscription ?? {};
    if (lamp !== this.#truth) this.#world.violate(this.id, 'its lamp stays wrong');
    if (host !== undefined && this.#world.awayMs(host) > 30_000)
      this.#world.violate(this.id, 'relies on a server that is gone');
    if (this.#ringing.size > 0) this.#world.violate(this.id, 'its refused call rings for ever');
  }

  #connect(): void {
    const from = { host: this.node.address, port: 40_000 + this.#requests };
    this.#connection = this.#world.serving?.accept(from, this);
    this.#register();
  }

  #register(): void {
    this.#registerAtMs = this.#world.clock.nowMs + registerAgainMs;
    this.#ask('REGISTER');
  }

  #onNotify(notify: SipMessage): void {
    const subscription = this.#subscription;
    const isKnown = notify.callId === subscription?.id && headerOf(notify, 'Event') === 'message-summary';
    const response = responseTo(notify, isKnown ? '200 OK' : '481 No Subscription');
    const headers = withHeader(
      withHeader(response.headers, 'To', headerOf(notify, 'To')),
      'Contact',
      undefined,
    );
    this.#send({ ...response, headers });
    if (!isKnown) return;
    if (headerOf(notify, 'Subscription-State') === 'terminated;reason=deactivated') {
      this.#world.deskEvents.add(`told on ${this.#transport}`);
      this.#subscription = undefined;
    } else {
      subscription.lamp = Math.max(subscription.lamp ?? 0, Number(notify.body));
      subscription.host = headerOf(notify, 'Contact').slice('<sip:'.length, -1);
    }
  }

  /** A server sends the lamp's value after a change or a restart, and drops the subscription after any failure. */
  #notify(watcher: Watcher): void {
    const { subscribe, last, confirmed, asking, isDropped } = watcher;
    const server = this.#world.servers.find(({ host, node }) => host === last.host && node.alive);
    if (server === undefined || server === asking || isDropped) return;
    if (server === last && confirmed === this.#truth) return;
    const [lamp, cseq] = [this.#truth, ++this.#requests];
    const headers: HeaderField[] = [
      ['Via', `SIP/2.0/UDP ${server.host};branch=z9hG4bK${cseq}`],
      ['From', `${headerOf(subscribe, 'To')};tag=callee`],
      ['To', headerOf(subscribe, 'From')],
      ['Call-ID', subscribe.callId],
      ['CSeq', `${cseq} NOTIFY`],
      ['Contact', `<sip:${server.host}>`],
      ['Event', 'message-summary'],
      ['Subscription-State', `active;expires=${lifeMs / 1_000}`],
    ];
    const data = writeMessage({ start: `NOTIFY sip:desk@${place} SIP/2.0`, headers, body: String(lamp) });
    const send = (): void => this.#world.send(data, server, shared);
    const stop = sendUntilAnswered(this.#world, server.node, send, () => (watcher.isDropped = true));
    const key = `${subscribe.callId} ${server.host} ${cseq}`;
    watcher.asking = server;
    this.#waits.set(key, ({ status }) => {
      stop();
      this.#waits.delete(key);
      Object.assign(watcher, { last: server, asking: undefined, confirmed: lamp, isDropped: status !== 200 });
      if (status === 200 && server !== last) this.#world.deskEvents.add('notified after a restart');
    });
  }

  /** A server lets a call ring, and is then busy. It repeats that only until a dispatcher has it, as a server on TCP would. */
  #refuse(invite: SipMessage, server: VirtualServer, key: string): void {
    const world = this.#world;
    if (this.#waits.has(key)) return;
    let isAcknowledged = false;
    this.#waits.set(key, () => (isAcknowledged = true));
    this.#respondAs(server, invite, '180 Ringing');
    const send = (): void => {
      if (!isAcknowledged && world.serving?.dispatcher.calls.get(invite.callId)?.state !== 'refused')
        this.#respondAs(server, invite, '486 Busy Here');
    };
    const begin = (): void => void sendUntilAnswered(world, server.node, send, () => undefined);
    world.clock.setTimer(world.random.nextBetween(0, 3_000), begin, server.node);
  }

  /** @returns the Call-ID */
  #ask(method: 'INVITE' | 'REGISTER' | 'SUBSCRIBE'): string {
    const id = `${this.id}/${++this.#requests}`;
    const headers: HeaderField[] = [
      ['Via', `SIP/2.0/${this.#transport} ${place};branch=z9hG4bK${this.#requests}`],
      ['From', `<sip:${this.id}@example.org>;tag=caller`],
      ['To', `<sip:${this.id}@example.org>`],
      ['Call-ID', id],
      ['CSeq', `1 ${method}`],
      ['Contact', `<sip:desk@${place}>`],
      ['Event', 'message-summary'],
      ['Expires', String(lifeMs / 1_000)],
    ];
    this.#send({ start: `${method} sip:nobody@example.org SIP/2.0`, headers, body: '' });
    return id;
  }

  #send(message: TextMessage): void {
    const data = writeMessage(message);
    if (this.#transport === 'TCP') this.#connection?.send(data, this);
    else this.#world.send(data, { host: this.node.address, port: 40_000 }, shared);
  }

  #respondAs(server: VirtualServer, request: SipMessage, status: string): void {
    const response = responseTo(request, status);
    const headers = withHeader(response.headers, 'Contact', `<sip:${server.host}>`);
    this.#world.send(writeMessage({ ...response, headers }), server, shared);
  }
}
