// A SIP phone and a SIP server, for a job. The phone shares no code with SARA.
import assert from 'node:assert/strict';
import { randomUUID } from 'node:crypto';
import type { Socket } from 'node:dgram';
import { EventEmitter, on, once } from 'node:events';
import { connect } from 'node:net';
import { addAbortSignal } from 'node:stream';
import { connect as connectTls } from 'node:tls';
import { AnsweringServer } from '@rserpool/sara';
import type { PoolElement } from 'rserpool';
import type { Job } from '../job.ts';
import { addresses } from '../row.ts';
import { joinPool } from './pool.ts';
import { openUdp, resendUntil } from './sockets.ts';
import { bodyOf, headerValues, messageText, onTextMessages } from './text-messages.ts';

export interface SipTarget {
  readonly host: string;
  readonly port: number;
  readonly transport: 'UDP' | 'TCP' | 'TLS';
}

/** Answers calls with the job's id as its tag, and echoes their audio. */
export async function startSipServer(
  job: Job,
  port = 0,
  onCalls: (count: number) => void = () => undefined,
): Promise<AnsweringServer> {
  const start = (): Promise<AnsweringServer> =>
    AnsweringServer.start({ host: addresses.peers, port }, job.id, onCalls);
  const server = await job.retry('a port for the SIP server', start);
  job.defer(() => server.close());
  return server;
}

export async function joinWithSipServer(job: Job, protocol: 'udp' | 'tcp' = 'udp'): Promise<PoolElement> {
  const { host, port } = (await startSipServer(job)).address;
  return joinPool(job, { service: `${protocol}:${host}:${port}` });
}

/** The way of a phone's requests. Its responses arrive as 'message'. */
interface Line {
  readonly port: number;
  readonly received: EventEmitter;
  send(text: string): void;
}

async function openLine({ host, port, transport }: SipTarget, signal: AbortSignal): Promise<Line> {
  const received = new EventEmitter();
  if (transport === 'UDP') {
    const socket = await openUdp(signal);
    socket.on('message', (datagram) => received.emit('message', datagram.toString()));
    return { port: socket.address().port, received, send: (text) => socket.send(text, port, host) };
  }
  // The sweep has made the certificate itself.
  const socket =
    transport === 'TLS' ? connectTls(port, host, { rejectUnauthorized: false }) : connect(port, host);
  addAbortSignal(signal, socket).on('error', () => undefined); // the request then gets no response
  onTextMessages(socket, (message) => received.emit('message', message));
  await once(socket, transport === 'TLS' ? 'secureConnect' : 'connect');
  return { port: socket.localPort ?? 0, received, send: (text) => socket.write(text) };
}

/** One call. Its sockets close, and its methods reject, when the signal fires. */
export class SipCall {
  readonly id = randomUUID();
  readonly #target: SipTarget;
  readonly #line: Line;
  readonly #audio: Socket;
  readonly #signal: AbortSignal;
  /** The 200 for the INVITE. */
  #answer = '';

  private constructor(target: SipTarget, line: Line, audio: Socket, signal: AbortSignal) {
    this.#target = target;
    this.#line = line;
    this.#audio = audio;
    this.#signal = signal;
  }

  /** Resolves when the server with this tag has answered, and has been heard. */
  static async dial(target: SipTarget, serverTag: string, signal: AbortSignal): Promise<SipCall> {
    const call = new SipCall(target, await openLine(target, signal), await openUdp(signal), signal);
    call.#answer = await call.#ask('INVITE', call.#offer());
    call.#line.send(call.#request('ACK'));
    assert(headerValues(call.#answer, 'To')[0]?.endsWith(`tag=${serverTag}`), 'an old server has answered');
    await call.expectEcho();
    return call;
  }

  /** Sends a new RTP packet to where the answer's SDP says, until it comes back. */
  async expectEcho(): Promise<void> {
    const description = bodyOf(this.#answer);
    const host = /^c=IN IP4 (\S+)/m.exec(description)?.[1];
    const port = Number(/^m=audio (\d+)/m.exec(description)?.[1]);
    const packet = Buffer.concat([Buffer.from([0x80]), Buffer.alloc(11), Buffer.from(randomUUID())]);
    const echo = this.#first<Buffer>(this.#audio, 'audio', (heard) => heard.equals(packet));
    await resendUntil(echo, () => this.#audio.send(packet, port, host));
  }

  async hangUp(): Promise<void> {
    await this.#ask('BYE');
  }

  async #ask(method: string, body = ''): Promise<string> {
    const isFinal = (message: string): boolean =>
      /^SIP\/2\.0 [2-6]/.test(message) && headerValues(message, 'CSeq')[0]?.endsWith(method) === true;
    const final = this.#first(this.#line.received, `response to ${method}`, isFinal);
    const send = (): void => this.#line.send(this.#request(method, body));
    if (this.#target.transport !== 'UDP') send();
    const response = await (this.#target.transport === 'UDP' ? resendUntil(final, send) : final);
    assert(response.startsWith('SIP/2.0 200'), `${method} got ${response.split('\r')[0] ?? ''}`);
    return response;
  }

  async #first<T>(source: EventEmitter, name: string, isWanted: (message: T) => boolean): Promise<T> {
    try {
      for await (const [message] of on(source, 'message', { signal: this.#signal }) as AsyncIterable<[T]>)
        if (isWanted(message)) return message;
    } catch (error) {
      if (!this.#signal.aborted) throw error;
    }
    throw new Error(`no ${name}`);
  }

  #offer(): string {
    const where = `IN IP4 ${addresses.peers}`;
    const media = `m=audio ${this.#audio.address().port} RTP/AVP 0`;
    return ['v=0', `o=- 1 1 ${where}`, 's=-', `c=${where}`, 't=0 0', media, ''].join('\r\n');
  }

  #request(method: string, body = ''): string {
    const { host, transport } = this.#target;
    const own = `${addresses.peers}:${this.#line.port}`;
    const [to = `<sip:service@${host}>`] = headerValues(this.#answer, 'To');
    const [contact = to] = headerValues(this.#answer, 'Contact');
    const routes = headerValues(this.#answer, 'Record-Route').flatMap((value) => value.split(/, */));
    const headers = [
      `Via: SIP/2.0/${transport} ${own};branch=z9hG4bK${this.id}${method};rport`,
      ...routes.reverse().map((route) => `Route: ${route}`),
      `From: <sip:phone@${own}>;tag=phone`,
      `To: ${to}`,
      `Call-ID: ${this.id}`,
      `CSeq: ${method === 'BYE' ? 2 : 1} ${method}`,
      `Contact: <sip:phone@${own};transport=${transport.toLowerCase()}>`,
      'Max-Forwards: 70',
      ...(body === '' ? [] : ['Content-Type: application/sdp']),
    ];
    return messageText(`${method} ${/<(.*)>/.exec(contact)?.[1] ?? ''} SIP/2.0`, headers, body);
  }
}
