import type { VirtualNode } from '@rserpool/virtual-network';
import { audioDescription } from '../src/demo/answering-server.ts';
import { addressText } from '../src/sessions/address.ts';
import type { Address } from '../src/sessions/address.ts';
import { isOwnCseq } from '../src/sessions/sip/own-messages.ts';
import { mediaTargets } from '../src/sessions/sip/session-description.ts';
import { tagOf, uriOf } from '../src/sessions/sip/sip-fields.ts';
import { parseSip } from '../src/sessions/sip/sip-message.ts';
import type { SipMessage } from '../src/sessions/sip/sip-message.ts';
import { headerOf, headersOf, writeMessage } from '../src/sessions/text-message.ts';
import type { TextMessage } from '../src/sessions/text-message.ts';
import type { CallWorld, Receiver } from './call-world.ts';
import { sendUntilAnswered, shared } from './virtual-server.ts';

const packetIntervalMs = 300;
/** Nobody waits longer for an answer, or for the other side to say something. */
const ringingLimitMs = 60_000;
const silenceLimitMs = 5_000;

type Method = 'INVITE' | 'CANCEL' | 'BYE';

/** A phone that makes one call. Some give up while it rings, and some move their audio to another port (a re-INVITE). */
export class VirtualCaller implements Receiver {
  readonly node: VirtualNode;
  readonly id: string;
  state: 'dials' | 'talks' | 'hangs up' | 'over' = 'dials';
  readonly #world: CallWorld;
  readonly #address: Address;
  /** Requests that nobody has answered, by CSeq. */
  readonly #unanswered = new Map<string, () => void>();
  /** The first INVITE's, and the latest one's. */
  #dialog: SipMessage | undefined;
  #answer: SipMessage | undefined;
  #invites = 0;
  #heardAtMs = 0;
  #byes = 0;

  constructor(world: CallWorld, host: string) {
    this.#world = world;
    this.id = `call-${host}`;
    this.#address = { host, port: 5060 };
    this.node = world.network.node(host);
    world.attach(host, this);
    this.#ask('INVITE');
    this.#after(ringingLimitMs, () => {
      if (this.state === 'dials') this.#violation('rings for ever');
    });
  }

  onDatagram(data: Uint8Array, port: number): void {
    const message = port === this.#address.port ? parseSip(data) : undefined;
    if (port !== this.#address.port) this.#onAudio(data, port);
    else if (message?.status !== undefined) this.#onResponse(message, message.status);
    else if (message !== undefined) this.#onBye(message);
  }

  #onAudio(data: Uint8Array, port: number): void {
    if (this.#answer === undefined || port !== this.#audioPort) return; // before it moved
    this.#heardAtMs = this.#world.clock.nowMs;
    if (Buffer.from(data).toString() !== `${this.id} ${tagOf(headerOf(this.#answer, 'To'))}`)
      this.#violation('hears another server or call');
  }

  #onBye(bye: SipMessage): void {
    // Random loss seldom hits one of the few BYEs that dispatchers send, so some worlds lose the first copy of each.
    if (this.#world.clock.seed % 3 === 1 && isOwnCseq(bye) && this.#byes++ === 0) return;
    this.#send({
      start: 'SIP/2.0 200 OK',
      headers: headersOf(bye, ['Via', 'From', 'To', 'Call-ID', 'CSeq']),
      body: '',
    });
    if (this.state === 'over') return;
    if (!this.#hasServerEnded(bye, 'From')) this.#violation('ended although its server lives');
    this.#over();
  }

  /** Whether it is dead, or has hung up. @param side header with its tag */
  #hasServerEnded(message: SipMessage, side: 'From' | 'To'): boolean {
    const server = this.#world.allServers.get(Number(tagOf(headerOf(message, side))));
    return server?.hungUp.has(this.id) === true || server?.seemsDead === true;
  }

  #onResponse(response: SipMessage, status: number): void {
    const number = headerOf(response, 'CSeq');
    const isLate = this.#unanswered.get(number) === undefined;
    // What rings is not dialled again (RFC 3261 section 17.1.1.2).
    if (status >= 200 || response.method === 'INVITE') this.#unanswered.get(number)?.();
    if (status < 200) {
      if (this.state === 'dials' && this.#world.random.nextUint32() % 8 === 0) this.#cancel();
      return;
    }
    this.#unanswered.delete(number);
    if (response.method === 'INVITE') this.#onAnswer(response, status, isLate);
    else if (response.method === 'BYE') this.#over();
  }

  #onAnswer(answer: SipMessage, status: number, isLate: boolean): void {
    this.#send(this.#request('ACK', headerOf(answer, 'CSeq'), answer));
    if (status >= 300) {
      if (isLate) return;
      if (this.state === 'talks' && !this.#hasServerEnded(answer, 'To'))
        this.#violation(`may not move its audio: ${answer.start}`);
      this.#over();
      return;
    }
    const first = this.#dialog;
    if (first !== undefined && headerOf(first, 'To') !== headerOf(answer, 'To'))
      this.#violation('two servers answer');
    if (isLate) return;
    this.#answer = answer;
    if (first !== undefined) return;
    this.#dialog = answer;
    this.state = 'talks';
    this.#heardAtMs = this.#world.clock.nowMs;
    this.#world.answered++;
    this.#speak(0);
    const { random } = this.#world;
    this.#after(random.nextBetween(50, 10_000), () => this.#hangUp());
    if (random.nextUint32() % 2 === 0)
      this.#after(random.nextBetween(50, 3_000), () => {
        if (this.state === 'talks') this.#ask('INVITE');
      });
  }

  #cancel(): void {
    if (this.#unanswered.has('1 CANCEL')) return;
    this.#ask('CANCEL');
    // RFC 3261 section 9.1: nobody may be left to say that the INVITE is cancelled.
    this.#after(40_000, () => {
      if (this.state === 'dials') this.#over();
    });
  }

  #hangUp(): void {
    if (this.state !== 'talks') return;
    this.state = 'hangs up';
    this.#ask('BYE');
  }

  #over(): void {
    this.state = 'over';
    for (const stop of this.#unanswered.values()) stop();
  }

  #speak(number: number): void {
    const to = this.#answer && mediaTargets(this.#answer.body)[0]?.rtp;
    if (to === undefined || this.state !== 'talks') return;
    if (this.#world.clock.nowMs - this.#heardAtMs > silenceLimitMs) {
      this.#violation('hears nothing');
      this.#heardAtMs = Infinity;
    }
    this.#world.send(Buffer.from(`${this.id} ${number}`), { ...this.#address, port: this.#audioPort }, to);
    this.#after(packetIntervalMs, () => this.#speak(number + 1));
  }

  get #audioPort(): number {
    return 40_000 + 2 * this.#invites;
  }

  #ask(method: Method): void {
    if (method === 'INVITE') this.#invites++;
    const number = `${method === 'BYE' ? 9 : this.#invites} ${method}`;
    const request = this.#request(method, number);
    const stop = sendUntilAnswered(
      this.#world,
      this.node,
      () => this.#send(request),
      () => this.#violation(`nobody answers ${number}`),
      method === 'INVITE' ? Infinity : undefined,
    );
    this.#unanswered.set(number, stop);
  }

  #request(method: Method | 'ACK', cseq: string, answer = this.#dialog): TextMessage {
    const own = addressText(this.#address);
    const [number = ''] = cseq.split(' ');
    const isInvite = method === 'INVITE';
    const isAccepted = answer?.status !== undefined && answer.status < 300;
    // What cancels or confirms a refusal belongs to the transaction of its INVITE (RFC 3261 sections 9.1 and 17.1.1.3).
    const branch = isAccepted ? `${number}${method}` : `${number}INVITE`;
    return {
      start: `${method} ${isAccepted ? uriOf(headerOf(answer, 'Contact')) : 'sip:all@example.org'} SIP/2.0`,
      headers: [
        ['Via', `SIP/2.0/UDP ${own};branch=z9hG4bK${this.id}${branch}`],
        ['From', `<sip:${own}>;tag=caller`],
        ['To', answer === undefined ? '<sip:all@example.org>' : headerOf(answer, 'To')],
        ['Call-ID', this.id],
        ['CSeq', `${number} ${method}`],
        ['Contact', `<sip:${own}>`],
        ...(isInvite ? [['Content-Type', 'application/sdp'] as const] : []),
      ],
      body: isInvite ? audioDescription({ ...this.#address, port: this.#audioPort }) : '',
    };
  }

  #send(message: TextMessage): void {
    this.#world.send(writeMessage(message), this.#address, shared);
  }

  #after(delayMs: number, act: () => void): void {
    this.#world.clock.setTimer(delayMs, act, this.node);
  }

  #violation(text: string): void {
    this.#world.violate(this.id, text);
  }
}
