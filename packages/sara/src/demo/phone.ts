import type { Socket } from 'node:dgram';
import { randomUUID } from 'node:crypto';
import { silent } from '@rserpool/pool';
import type { Log } from '@rserpool/pool';
import { lacksAddress, openSocket, sourceAddressFor } from '../forwarding/relay/open-socket.ts';
import { SipConnections } from '../forwarding/relay/sip-connections.ts';
import { ProblemLog } from '../problem-log.ts';
import { addressText, transportName } from '../sessions/address.ts';
import type { Address, SipAddress } from '../sessions/address.ts';
import { mediaTargets } from '../sessions/sip/session-description.ts';
import { tagOf, uriOf } from '../sessions/sip/sip-fields.ts';
import { parseSip } from '../sessions/sip/sip-message.ts';
import type { SipMessage } from '../sessions/sip/sip-message.ts';
import { headerOf, headersOf, writeMessage } from '../sessions/text-message.ts';
import type { HeaderField, TextMessage } from '../sessions/text-message.ts';
import { audioDescription } from './answering-server.ts';

const packetIntervalMs = 20;
/** Time until a request is sent again. */
const sendAgainMs = 500;
/** After this silence, people dial again. */
const deadLineMs = 1_000;
const addressCheckMs = 1_000;

/** A telephone that talks all the time, and measures what it hears. The other side sends back what it says. */
export class Phone {
  readonly calls: PhoneCall[] = [];
  /** After this silence, a call dials again. */
  redialAfterMs = deadLineMs;
  #socket: Socket;
  #connections: SipConnections;
  readonly #proxy: SipAddress;
  readonly #timers: readonly NodeJS.Timeout[];
  readonly #problems: ProblemLog;
  #isClosed = false;

  /** @param host if the machine loses this address, the phone moves to another one @param proxy where it sends its requests */
  constructor(host: string, proxy: SipAddress, log: Log = silent) {
    this.#socket = openSocket({ host, port: 0 }, false).on('message', this.#onSip);
    this.#connections = new SipConnections(host, this.#onSip);
    this.#proxy = proxy;
    this.#problems = new ProblemLog(log, `send to ${addressText(proxy)}`);
    const speak = (): void => this.calls.forEach((call) => call.speak());
    const follow = (): void =>
      void this.#followAddress().catch((error: unknown) => this.#problems.onFailure(error));
    this.#timers = [setInterval(speak, packetIntervalMs), setInterval(follow, addressCheckMs)];
  }

  get address(): Address {
    const { address: host, port } = this.#socket.address();
    return { host, port };
  }

  get transport(): string {
    return transportName(this.#proxy);
  }

  /** Resolves when somebody has answered. */
  async dial(): Promise<PhoneCall> {
    const call = new PhoneCall(this, openSocket({ host: this.address.host, port: 0 }, false));
    this.calls.push(call);
    await call.dial();
    return call;
  }

  send(message: TextMessage): void {
    const data = writeMessage(message);
    if (this.#proxy.transport === 'tcp') this.#connections.sendSip(data, this.#proxy);
    else
      this.#socket.send(data, this.#proxy.port, this.#proxy.host, (error) =>
        error === null ? this.#problems.onSuccess() : this.#problems.onFailure(error),
      );
  }

  close(): void {
    this.#isClosed = true;
    this.#timers.forEach(clearInterval);
    this.#socket.close();
    this.#connections.close();
    for (const call of this.calls) call.close();
  }

  readonly #onSip = (data: Uint8Array): void => {
    const message = parseSip(data);
    if (message === undefined) return;
    const callId = headerOf(message, 'Call-ID');
    this.calls.find((call) => call.callId === callId)?.onSip(message);
  };

  /** Calls notice the move by their silence, and dial again. */
  async #followAddress(): Promise<void> {
    if (!lacksAddress(this.address.host)) return;
    const host = await sourceAddressFor(this.#proxy);
    if (this.#isClosed) return;
    for (const call of this.calls) call.moveTo(host);
    const socket = openSocket({ host, port: 0 }, false).on('message', this.#onSip);
    this.#socket.close();
    this.#connections.close();
    this.#socket = socket;
    this.#connections = new SipConnections(host, this.#onSip);
  }
}

export class PhoneCall {
  callId = '';
  /** The tag of who answered. */
  server = '';
  /** How often the line was dead, or the other side hung up. */
  dialledAgain = 0;
  /** Audio packets that came back. */
  heardPackets = 0;
  /** Since the last {@link takeMeasurements}. */
  #longestSilenceMs = 0;
  #heardAtMs = 0;
  #sent = 0;
  readonly #unheard = new Set<number>();
  readonly #phone: Phone;
  #audio: Socket;
  #to: Address | undefined;
  #answer: SipMessage | undefined;
  #onAnswer: ((response: SipMessage) => void) | undefined;
  readonly #retransmissionTimers = new Set<NodeJS.Timeout>();
  #redialTimer: NodeJS.Timeout | undefined;

  constructor(phone: Phone, audio: Socket) {
    this.#phone = phone;
    this.#audio = audio.on('message', this.#onAudio);
  }

  /** Takes its audio at another address of the machine. */
  moveTo(host: string): void {
    const audio = openSocket({ host, port: 0 }, false).on('message', this.#onAudio);
    this.#audio.close();
    this.#audio = audio;
  }

  async dial(): Promise<void> {
    this.callId = randomUUID();
    this.#answer = undefined;
    const answer = await this.#ask('INVITE');
    if (answer.status !== 200) throw new Error(`the call was refused: ${answer.start}`);
    this.#answer = answer;
    this.server = tagOf(headerOf(answer, 'To'));
    this.#send('ACK');
    if (this.#heardAtMs === 0) this.#heardAtMs = performance.now();
    this.#to = mediaTargets(answer.body)[0]?.rtp;
  }

  async hangUp(): Promise<void> {
    this.#to = undefined;
    await this.#ask('BYE');
  }

  close(): void {
    this.#to = undefined;
    this.#retransmissionTimers.forEach(clearInterval);
    clearTimeout(this.#redialTimer);
    this.#audio.close();
  }

  /** Longest time without any sound, and packets that never came back. */
  takeMeasurements(): { readonly silenceMs: number; readonly lostPackets: number } {
    // What was sent a moment ago may still come.
    const lost = [...this.#unheard].filter((number) => number < this.#sent - 10);
    for (const number of lost) this.#unheard.delete(number);
    const silenceMs = this.#longestSilenceMs;
    this.#longestSilenceMs = 0;
    return { silenceMs, lostPackets: lost.length };
  }

  /** Says something for 20 ms. */
  speak(): void {
    if (this.#to === undefined) return;
    const packet = Buffer.alloc(172);
    packet[0] = 0x80;
    packet.writeUInt32BE(this.#sent, 4);
    this.#unheard.add(this.#sent++);
    this.#audio.send(packet, this.#to.port, this.#to.host, () => undefined);
    if (performance.now() - this.#heardAtMs > this.#phone.redialAfterMs) this.#dialAgain();
  }

  onSip(message: SipMessage): void {
    const { method, status } = message;
    if (status === undefined) {
      this.#phone.send({
        start: 'SIP/2.0 200 OK',
        headers: headersOf(message, ['Via', 'From', 'To', 'Call-ID', 'CSeq']),
        body: '',
      });
      if (method === 'BYE') this.#dialAgain();
    } else if (status >= 200) {
      if (this.#onAnswer === undefined && method === 'INVITE') this.#send('ACK'); // ours was lost
      this.#onAnswer?.(message);
    }
  }

  #dialAgain(): void {
    this.#to = undefined;
    this.dialledAgain++;
    this.#heardAtMs = performance.now();
    void this.dial().catch(() => {
      this.#redialTimer = setTimeout(() => this.#dialAgain(), deadLineMs);
    });
  }

  readonly #onAudio = (packet: Buffer): void => {
    this.heardPackets++;
    if (packet.length >= 8) this.#unheard.delete(packet.readUInt32BE(4));
    const nowMs = performance.now();
    this.#longestSilenceMs = Math.max(this.#longestSilenceMs, nowMs - this.#heardAtMs);
    this.#heardAtMs = nowMs;
  };

  #offer(): string {
    const { address: host, port } = this.#audio.address();
    return audioDescription({ host, port });
  }

  #ask(method: string): Promise<SipMessage> {
    return new Promise((resolve) => {
      const timer = setInterval(() => this.#send(method), sendAgainMs);
      this.#retransmissionTimers.add(timer);
      this.#onAnswer = (response) => {
        if (response.method !== method) return;
        clearInterval(timer);
        this.#retransmissionTimers.delete(timer);
        this.#onAnswer = undefined;
        resolve(response);
      };
      this.#send(method);
    });
  }

  #send(method: string): void {
    const body = method === 'INVITE' ? this.#offer() : '';
    const own = addressText(this.#phone.address);
    const answer = this.#answer;
    const uri = answer === undefined ? 'sip:service@sara.example' : uriOf(headerOf(answer, 'Contact'));
    const routes =
      answer === undefined
        ? []
        : headersOf(answer, ['Record-Route'])
            .toReversed()
            .map(([, value]): HeaderField => ['Route', value]);
    this.#phone.send({
      start: `${method} ${uri} SIP/2.0`,
      headers: [
        ['Via', `SIP/2.0/${this.#phone.transport} ${own};branch=z9hG4bK${this.callId}${method};rport`],
        ...routes,
        ['From', `<sip:phone@${own}>;tag=phone`],
        ['To', answer === undefined ? '<sip:service@sara.example>' : headerOf(answer, 'To')],
        ['Call-ID', this.callId],
        ['CSeq', `${method === 'BYE' ? 2 : 1} ${method}`],
        ['Contact', `<sip:phone@${own}>`],
        ['Max-Forwards', '70'],
        ...(body === '' ? [] : [['Content-Type', 'application/sdp'] as const]),
      ],
      body,
    });
  }
}
