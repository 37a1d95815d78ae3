import { createSocket } from 'node:dgram';
import type { Socket } from 'node:dgram';
import { once } from 'node:events';

export const host = '127.0.0.1';
/** Timer T1 of RFC 3261. */
const sendAgainMs = 500;

export async function openSocket(): Promise<Socket> {
  const socket = createSocket({ type: 'udp4', lookup: (name, _family, found) => found(null, name, 4) });
  const listening = once(socket, 'listening');
  socket.bind(0, host);
  await listening;
  return socket;
}

export function requestText(
  method: string,
  user: string,
  number: number,
  transport: string,
  body = '',
): string {
  return [
    `${method} sip:sara.example SIP/2.0`,
    `Via: SIP/2.0/${transport} 192.168.1.20:5060;rport;branch=z9hG4bK-${user}-${number}`,
    'Max-Forwards: 70',
    `From: <sip:${user}@sara.example>;tag=${number}`,
    `To: <sip:${user}@sara.example>`,
    `Call-ID: ${method}-${user}-${number}@phone.example`,
    `CSeq: 1 ${method}`,
    `Contact: <sip:${user}@192.168.1.20:5060>`,
    body === '' ? 'Expires: 3600' : 'Content-Type: application/sdp',
    `Content-Length: ${body.length}`,
    '',
    body,
  ].join('\r\n');
}

const callIdIn = (text: string): string => /^Call-ID: (.*)$/m.exec(text)?.[1] ?? '';

/** Phones behind one port of a NAT. */
export class SipClient {
  keepAlives = 0;
  readonly #socket: Socket;
  readonly #proxyPort: number;
  /** By Call-ID. */
  readonly #waiting = new Map<string, (response: string) => void>();
  #requests = 0;

  constructor(socket: Socket, proxyPort: number) {
    this.#socket = socket;
    this.#proxyPort = proxyPort;
    socket.on('message', (data) => {
      const text = data.toString('latin1');
      if (text.trim() === '') this.keepAlives++;
      else if (text.startsWith('SIP/2.0 200')) this.#waiting.get(callIdIn(text))?.(text);
    });
  }

  /** Sends a request until it is accepted. @returns the response */
  ask(method: 'INVITE' | 'REGISTER', user: string, body = ''): Promise<string> {
    const request = requestText(method, user, ++this.#requests, 'UDP', body);
    const callId = callIdIn(request);
    const send = (): void => this.#socket.send(request, this.#proxyPort, host);
    return new Promise((resolve) => {
      const timer = setInterval(send, sendAgainMs);
      this.#waiting.set(callId, (response) => {
        clearInterval(timer);
        this.#waiting.delete(callId);
        resolve(response);
      });
      send();
    });
  }
}
