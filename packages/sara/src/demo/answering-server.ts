import type { Socket } from 'node:dgram';
import { NodeHost, silent } from '@rserpool/pool';
import { openSocket } from '../forwarding/relay/open-socket.ts';
import { SipConnections } from '../forwarding/relay/sip-connections.ts';
import { TcpListener } from '../forwarding/relay/tcp-listener.ts';
import { addressText } from '../sessions/address.ts';
import type { Address } from '../sessions/address.ts';
import { tagOf } from '../sessions/sip/sip-fields.ts';
import { parseSip } from '../sessions/sip/sip-message.ts';
import type { SipMessage } from '../sessions/sip/sip-message.ts';
import { viaAddress } from '../sessions/sip/via.ts';
import { headerOf, headersOf, writeMessage } from '../sessions/text-message.ts';

const maxBindTries = 20;

/** The simplest description of a call with audio. */
export function audioDescription({ host, port }: Address): string {
  const where = `IN ${host.includes(':') ? 'IP6' : 'IP4'} ${host}`;
  const lines = ['v=0', `o=- 1 1 ${where}`, 's=-', `c=${where}`, 't=0 0', `m=audio ${port} RTP/AVP 0`, ''];
  return lines.join('\r\n');
}

/** A SIP server for UDP and TCP that answers every call, and sends back what the caller says. */
export class AnsweringServer {
  readonly address: Address;
  readonly #socket: Socket;
  readonly #connections: SipConnections;
  readonly #listener: TcpListener;
  readonly #name: string;
  readonly #onCalls: (count: number) => void;
  /** Audio, by Call-ID. */
  readonly #calls = new Map<string, Socket>();

  private constructor(socket: Socket, name: string, onCalls: (count: number) => void) {
    const { address: host, port } = socket.address();
    this.address = { host, port };
    const onSip = (data: Uint8Array): void => {
      const message = parseSip(data);
      if (message?.status === undefined && message !== undefined && message.method !== 'ACK')
        this.#answer(message);
    };
    this.#socket = socket;
    this.#connections = new SipConnections(host, onSip);
    this.#listener = new TcpListener(new NodeHost(silent), this.address, this.#connections.accept);
    this.#name = name;
    this.#onCalls = onCalls;
    socket.on('message', onSip);
  }

  /**
   * @param name goes into the tag of its calls, so that callers see which server they have
   * @param onCalls gets the number of calls whenever it changes
   * @throws Error if the address is in use
   */
  static async start(at: Address, name: string, onCalls: (count: number) => void): Promise<AnsweringServer> {
    for (let tries = 1; ; tries++) {
      const server = new AnsweringServer(openSocket(at, false), name, onCalls);
      await server.#listener.listen();
      if (server.#listener.isListening || at.port !== 0 || tries === maxBindTries) return server;
      server.close(); // the system has picked a port that is free for UDP only
    }
  }

  close(): void {
    this.#socket.close();
    this.#listener.close();
    this.#connections.close();
    for (const audio of this.#calls.values()) audio.close();
  }

  #answer(request: SipMessage): void {
    const to = viaAddress(request);
    if (to === undefined) return;
    const callId = headerOf(request, 'Call-ID');
    const called = headerOf(request, 'To');
    const { host } = this.address;
    const audio = request.method === 'INVITE' ? this.#audioOf(callId) : undefined;
    const isRejected = request.method === 'INVITE' && audio === undefined;
    if (request.method === 'BYE') this.#end(callId);
    const response = {
      start: isRejected ? 'SIP/2.0 503 Service Unavailable' : 'SIP/2.0 200 OK',
      headers: [
        ...headersOf(request, ['Via', 'From', 'Call-ID', 'CSeq', 'Record-Route']),
        ['To', tagOf(called) === '' ? `${called};tag=${this.#name}` : called],
        ['Contact', `<sip:${addressText(this.address)}>`],
        ...(audio === undefined ? [] : [['Content-Type', 'application/sdp'] as const]),
      ] as const,
      body: audio === undefined ? '' : audioDescription({ host, port: audio.address().port }),
    };
    if (to.transport === 'tcp') this.#connections.sendSip(writeMessage(response), to);
    else this.#socket.send(writeMessage(response), to.port, to.host);
  }

  /** @returns undefined if no socket can be opened */
  #audioOf(callId: string): Socket | undefined {
    const known = this.#calls.get(callId);
    if (known !== undefined) return known;
    let audio: Socket;
    try {
      audio = openSocket({ host: this.address.host, port: 0 }, false);
    } catch {
      return undefined;
    }
    audio.on('message', (packet, from) => audio.send(packet, from.port, from.address));
    this.#calls.set(callId, audio);
    this.#onCalls(this.#calls.size);
    return audio;
  }

  #end(callId: string): void {
    this.#calls.get(callId)?.close();
    if (this.#calls.delete(callId)) this.#onCalls(this.#calls.size);
  }
}
