import { VirtualClock, VirtualHost } from '@rserpool/virtual-network';
import { addressText, transportName } from '../src/sessions/address.ts';
import type { Address, SipAddress } from '../src/sessions/address.ts';
import { callKey } from '../src/sessions/call.ts';
import type { Call, Side, SipServer } from '../src/sessions/call.ts';
import { recordOf } from '../src/sessions/call-record.ts';
import type { CallDetailRecord } from '../src/sessions/call-record.ts';
import type { DispatcherHost, DispatcherOptions } from '../src/sessions/protocol.ts';
import { Dispatcher } from '../src/sessions/sip/dispatcher.ts';
import { parseSip } from '../src/sessions/sip/sip-message.ts';
import type { SipMessage } from '../src/sessions/sip/sip-message.ts';
import { headerOf } from '../src/sessions/text-message.ts';
import { testHost } from './test-host.ts';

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
  readonly records: CallDetailRecord[] = [];
  /** Where keep-alives went. */
  readonly pinged: SipAddress[] = [];
  readonly openPorts = new Set<number>();
  servers = servers;
  isActive = true;
  /** Gets each call that is new or has changed, as a data plane does. */
  onCall: ((call: Call) => void) | undefined;
  /** How many streams there are ports for. */
  freeBlocks = Infinity;
  readonly dispatcher: Dispatcher;
  #nextPort = 20_000;

  constructor(options: Partial<DispatcherOptions> = {}, more: Partial<DispatcherHost> = {}) {
    const host = testHost(new VirtualHost(this.clock, 'dispatcher'), {
      isActive: () => this.isActive,
      knownServers: () => [...servers, ...this.servers],
      sendSip: (data: Uint8Array, to: SipAddress): void => {
        const message = parseSip(data);
        if (Buffer.from(data).toString() === '\r\n\r\n') this.pinged.push(to);
        else if (message === undefined)
          throw new Error(`sent what is not SIP: ${Buffer.from(data).toString()}`);
        else this.sent.push({ to, message });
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
      ...more,
    });
    this.dispatcher = new Dispatcher(
      host,
      { address: own, ...options },
      {
        onCall: (call) => {
          this.replicated.set(callKey(call), call);
          this.onCall?.(call);
        },
        onPortsFree: (port) => this.openPorts.delete(port),
        onCallGone: (call) => this.replicated.delete(callKey(call)),
        onCallEnded: (call, { packets }) => this.records.push(recordOf(call, this.clock.nowMs, packets)),
      },
    );
  }

  /** Gives it a message. @returns what it has sent until a moment later */
  take(text: string, from: SipAddress, at?: Side): readonly Sent[] {
    this.sent.length = 0;
    this.dispatcher.onSip(Buffer.from(text.replaceAll('\n', '\r\n')), from, at);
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

export interface Request {
  readonly method: string;
  readonly from: SipAddress;
  readonly uri?: string;
  readonly branch?: string;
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
  uri = 'sip:ben@example.org',
  branch = String(number),
  headers = '',
  body,
}: Request): string {
  return `${method} ${uri} SIP/2.0
Via: SIP/2.0/${transportName(from)} ${from.host}:${from.port};branch=z9hG4bK-${branch};rport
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
export function response({ message, to }: Sent, status: string, toTag: string, body?: string): string {
  const copied = message.headers.filter(([name]) => /^(via|f|from|i|call-id|cseq|record-route)$/i.test(name));
  return `SIP/2.0 ${status}
${copied.map(([name, value]) => `${name}: ${value}`).join('\n')}
To: ${headerOf(message, 'To').replace(/;tag=.*/, '')};tag=${toTag}
Contact: <sip:ben@${addressText(to)}>
${body === undefined ? '' : 'Content-Type: application/sdp\n'}
${body ?? ''}`;
}
