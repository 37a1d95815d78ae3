import type { VirtualNode } from '@rserpool/virtual-network';
import { audioDescription } from '../src/demo/answering-server.ts';
import { addressText } from '../src/sessions/address.ts';
import type { Address } from '../src/sessions/address.ts';
import type { SipServer } from '../src/sessions/call.ts';
import { tagOf, uriOf } from '../src/sessions/sip/sip-fields.ts';
import { parseSip } from '../src/sessions/sip/sip-message.ts';
import type { SipMessage } from '../src/sessions/sip/sip-message.ts';
import { viaAddress } from '../src/sessions/sip/via.ts';
import { headerOf, headersOf, writeMessage } from '../src/sessions/text-message.ts';
import type { CallWorld, Receiver } from './call-world.ts';

/** Where the dispatcher that serves takes signalling and media. */
export const shared: Address = { host: '10.0.0.100', port: 5060 };
/** Of a server; above, callers are refused. */
export const callsPerServer = 6;

const firstWaitMs = 500;
const giveUpAfterMs = 32_000;

/** Sends a message until it is answered (RFC 3261 sections 13.3.1.4 and 17.1). @returns ends it */
export function sendUntilAnswered(
  { clock }: CallWorld,
  node: VirtualNode,
  send: () => void,
  onGivenUp: () => void,
  longestWaitMs = 4_000,
): () => void {
  const startMs = clock.nowMs;
  let isAnswered = false;
  const sendAgain = (waitMs: number): void => {
    if (isAnswered) return;
    if (clock.nowMs - startMs >= giveUpAfterMs) onGivenUp();
    else {
      send();
      clock.setTimer(waitMs, () => sendAgain(Math.min(2 * waitMs, longestWaitMs)), node);
    }
  };
  sendAgain(firstWaitMs);
  return () => (isAnswered = true);
}

interface ServerCall {
  readonly port: number;
  state: 'rings' | 'accepted' | 'refused';
  /** The latest one. */
  invite: SipMessage;
  /** Ends the repetition of its answer. */
  stop: () => void;
}

/** Lets each call ring, accepts it, and sends its packets back. Sometimes it hangs up. */
export class VirtualServer implements Receiver {
  readonly elementId: number;
  readonly host: string;
  readonly port = 5060;
  readonly node: VirtualNode;
  readonly calls = new Map<string, ServerCall>();
  /** Calls that it ends itself: what to do when the caller has agreed. */
  readonly hungUp = new Map<string, () => void>();
  /** It gets no new calls. */
  isDraining = false;
  /** A drain has ended its subscriptions. */
  wasDrained = false;
  readonly #world: CallWorld;
  /** Of all times, by port. */
  readonly #callIds = new Map<number, string>();
  #diedAtMs = Infinity;

  constructor(world: CallWorld, host: string, elementId: number) {
    this.#world = world;
    this.host = host;
    this.elementId = elementId;
    this.node = world.network.node(host);
    world.attach(host, this);
  }

  get address(): SipServer {
    return { elementId: this.elementId, host: this.host, port: this.port };
  }

  /** Dispatchers have noticed that it is dead. */
  get seemsDead(): boolean {
    return this.deadMs > 800;
  }

  /** How long it has been dead. */
  get deadMs(): number {
    return Math.max(0, this.#world.clock.nowMs - this.#diedAtMs);
  }

  kill(): void {
    this.#diedAtMs = this.#world.clock.nowMs;
    this.#world.network.kill(this.host);
  }

  onDatagram(data: Uint8Array, port: number, from: Address): void {
    const message = port === this.port ? parseSip(data) : undefined;
    const [id = ''] = (message?.callId ?? Buffer.from(data).toString()).split(/[ /]/);
    const conversation = this.#world.conversations.get(id);
    const phone =
      this.#world.phones.get(id) ?? this.#world.deskPhones.get(id) ?? this.#world.roamingPhones.get(id);
    if (conversation !== undefined) conversation.receive('server', data, port, this);
    else if (phone !== undefined && message !== undefined) phone.atServer(message, this);
    else if (port !== this.port) this.#onAudio(data, port, from);
    else if (message?.status !== undefined) this.hungUp.get(headerOf(message, 'Call-ID'))?.();
    else if (message !== undefined) this.#onRequest(message);
  }

  #onAudio(data: Uint8Array, port: number, from: Address): void {
    const [id = ''] = Buffer.from(data).toString().split(' ');
    const expected = this.#callIds.get(port);
    if (expected !== undefined && expected !== id) this.#world.violate(id, `its audio comes to ${expected}`);
    if (this.calls.get(id)?.port === port)
      this.#world.send(Buffer.from(`${id} ${this.elementId}`), { host: this.host, port }, from);
  }

  #onRequest(request: SipMessage): void {
    const id = headerOf(request, 'Call-ID');
    const call = this.calls.get(id);
    const victims = this.#world.poison.get(id);
    if (request.method === 'INVITE' && victims !== undefined) {
      victims.push(this);
      this.kill();
    } else if (request.method === 'INVITE') {
      if (call !== undefined) this.#onInviteAgain(id, call, request);
      else if (![...this.#callIds.values()].includes(id)) this.#ring(id, request);
    } else if (request.method === 'ACK') {
      call?.stop();
      if (call?.state === 'refused') this.calls.delete(id);
    } else {
      this.#respond(request, '200 OK');
      if (request.method === 'BYE') {
        call?.stop();
        this.calls.delete(id);
      } else if (call?.state === 'rings') this.#answer(id, call, 'refused');
    }
  }

  #ring(id: string, invite: SipMessage): void {
    const { random, clock, wasCopyCut } = this.#world;
    const busy = [...this.calls].filter(([key, { state }]) => state !== 'refused' && !this.isPassedOver(key));
    if (busy.length >= callsPerServer && !wasCopyCut) this.#world.violate(id, 'its server was full');
    const port = 30_000 + 1_000 * this.elementId + this.#callIds.size;
    const call: ServerCall = { port, state: 'rings', invite, stop: () => undefined };
    this.calls.set(id, call);
    this.#callIds.set(port, id);
    this.#respond(invite, '180 Ringing');
    const accept = (): void => {
      if (call.state === 'rings' && this.calls.has(id)) this.#answer(id, call, 'accepted');
    };
    clock.setTimer(random.nextBetween(0, 2_000), accept, this.node);
    if (random.nextUint32() % 4 === 0)
      clock.setTimer(random.nextBetween(3_000, 8_000), () => this.#hangUp(id, call), this.node);
  }

  /** All its responses were lost, so the call went to another server. No CANCEL may come before a response (RFC 3261 section 9.1). */
  isPassedOver(id: string): boolean {
    return this.#world.dispatchers.some(({ dispatcher }) =>
      dispatcher.calls.get(id)?.tried?.some(({ elementId }) => elementId === this.elementId),
    );
  }

  #onInviteAgain(id: string, call: ServerCall, invite: SipMessage): void {
    const [before, now] = [call.invite, invite].map((message) =>
      Buffer.from(writeMessage(message)).toString(),
    );
    if (headerOf(call.invite, 'CSeq') !== headerOf(invite, 'CSeq')) {
      call.invite = invite;
      this.#answer(id, call, 'accepted');
    } else if (before !== now && call.state !== 'refused')
      this.#world.violate(id, 'sent again, the INVITE is another one');
    else if (call.state === 'rings') this.#respond(invite, '180 Ringing');
  }

  #answer(id: string, call: ServerCall, state: 'accepted' | 'refused'): void {
    call.stop();
    call.state = state;
    call.stop = sendUntilAnswered(
      this.#world,
      this.node,
      () => this.#respond(call.invite, state === 'accepted' ? '200 OK' : '487 Request Terminated', call),
      () => this.#world.violate(id, 'nobody acknowledges the answer'),
    );
  }

  #hangUp(id: string, call: ServerCall): void {
    if (call.state !== 'accepted' || !this.calls.delete(id)) return;
    call.stop();
    const { invite } = call;
    const bye = writeMessage({
      start: `BYE ${uriOf(headerOf(invite, 'Contact'))} SIP/2.0`,
      headers: [
        ['Via', `SIP/2.0/UDP ${addressText(this)};branch=z9hG4bK${id}BYE`],
        ['From', this.#withTag(headerOf(invite, 'To'))],
        ['To', headerOf(invite, 'From')],
        ['Call-ID', id],
        ['CSeq', '1 BYE'],
      ],
      body: '',
    });
    const stop = sendUntilAnswered(
      this.#world,
      this.node,
      () => this.#world.send(bye, this, shared),
      () => this.#world.violate(id, 'the caller does not answer BYE'),
    );
    this.hungUp.set(id, stop);
  }

  #withTag(called: string): string {
    return tagOf(called) === '' ? `${called};tag=${this.elementId}` : called;
  }

  #respond(request: SipMessage, status: string, call?: ServerCall): void {
    const to = viaAddress(request);
    const response = writeMessage({
      start: `SIP/2.0 ${status}`,
      headers: [
        ...headersOf(request, ['Via', 'From', 'Call-ID', 'CSeq', 'Record-Route']),
        ['To', this.#withTag(headerOf(request, 'To'))],
        ['Contact', `<sip:${addressText(this)}>`],
        ['Content-Type', 'application/sdp'],
      ],
      body: call?.state === 'accepted' ? audioDescription({ host: this.host, port: call.port }) : '',
    });
    if (to !== undefined) this.#world.send(response, this, to);
  }
}
