import { VirtualClock, VirtualHost } from '@rserpool/world';
import { transportName } from '../src/sessions/address.ts';
import type { Address, SipAddress } from '../src/sessions/address.ts';
import type { Call, SipServer } from '../src/sessions/call.ts';
import { Dispatcher } from '../src/sessions/sip/dispatcher.ts';
import type { DispatcherOptions } from '../src/sessions/sip/dispatcher.ts';
import { parseSip } from '../src/sessions/sip/sip-message.ts';
import type { SipMessage } from '../src/sessions/sip/sip-message.ts';
import { headerOf } from '../src/sessions/text-message.ts';

export const own: Address = { host: '10.0.0.100', port: 5060 };
export const phone: Address = { host: '10.0.1.7', port: 5062 };
export const servers: readonly SipServer[] = [
  { elementId: 1, host: '10.0.0.1', port: 5060 },
  { elementId: 2, host: '10.0.0.2', port: 5060 },
];

export interface Sent {
  readonly to: SipAddress;
  readonly message: SipMessage;
}

/** A dispatcher whose messages are kept instead of sent. */
export class TestDispatcher {
  readonly clock = new VirtualClock(1);
  readonly sent: Sent[] = [];
  /** What a standby would have. */
  readonly replicated = new Map<string, Call>();
  readonly openPorts = new Set<number>();
  servers = servers;
  isActive = true;
  /** How many streams there are ports for. */
  freeBlocks = Infinity;
  readonly dispatcher: Dispatcher;
  #nextPort = 20_000;

  constructor(options: Partial<DispatcherOptions> = {}) {
    const host = Object.assign(new VirtualHost(this.clock, 'dispatcher'), {
      isActive: () => this.isActive,
      sendSip: (data: Uint8Array, to: SipAddress): void => {
        const message = parseSip(data);
        if (message === undefined) throw new Error(`sent what is not SIP: ${Buffer.from(data).toString()}`);
        this.sent.push({ to, message });
      },
      takePorts: (): number | undefined => {
        if (this.freeBlocks === 0) return undefined;
        this.freeBlocks--;
        this.#nextPort += 4;
        this.openPorts.add(this.#nextPort);
        return this.#nextPort;
      },
      findServers: (onFound: (found: readonly SipServer[]) => void): void => {
        this.clock.setTimer(1, () => onFound(this.servers));
      },
    });
    this.dispatcher = new Dispatcher(
      host,
      { address: own, ...options },
      {
        onCall: (call) => this.replicated.set(call.id, call),
        onPortsFree: (port) => this.openPorts.delete(port),
        onCallGone: ({ id }) => this.replicated.delete(id),
      },
    );
  }

  /** Gives it a message. @returns what it has sent until a moment later */
  take(text: string, from: SipAddress): readonly Sent[] {
    this.sent.length = 0;
    this.dispatcher.onSip(Buffer.from(text.replaceAll('\n', '\r\n')), from);
    this.clock.runFor(2);
    return [...this.sent];
  }
}

export const audio = ({ host, port }: Address): string => `v=0
o=- 1 1 IN IP4 ${host}
s=-
c=IN IP4 ${host}
t=0 0
m=audio ${port} RTP/AVP 0
`;

interface Request {
  readonly method: string;
  readonly from: SipAddress;
  readonly callId?: string;
  readonly fromTag?: string;
  readonly toTag?: string;
  readonly number?: number;
  readonly headers?: string;
  readonly body?: string;
}

export function request({
  method,
  from,
  callId = 'call-1',
  fromTag = 'anna',
  toTag,
  number = 1,
  headers = '',
  body,
}: Request): string {
  return `${method} sip:ben@example.org SIP/2.0
Via: SIP/2.0/${transportName(from)} ${from.host}:${from.port};branch=z9hG4bK-${number};rport
Max-Forwards: 70
f: <sip:anna@example.org>;tag=${fromTag}
To: <sip:ben@example.org>${toTag === undefined ? '' : `;tag=${toTag}`}
i: ${callId}
CSeq: ${number} ${method}
Contact: <sip:anna@${from.host}:${from.port}>
${headers}${body === undefined ? '' : 'Content-Type: application/sdp\n'}
${body ?? ''}`;
}

/** What a server answers to a request that it got. */
export function response({ message }: Sent, status: string, toTag: string, body?: string): string {
  const copied = message.headers.filter(([name]) => /^(via|f|from|i|call-id|cseq|record-route)$/i.test(name));
  return `SIP/2.0 ${status}
${copied.map(([name, value]) => `${name}: ${value}`).join('\n')}
To: ${headerOf(message, 'To').replace(/;tag=.*/, '')};tag=${toTag}
Contact: <sip:ben@10.0.0.1:5060>
${body === undefined ? '' : 'Content-Type: application/sdp\n'}
${body ?? ''}`;
}
