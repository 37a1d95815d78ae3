import { VirtualClock, VirtualHost } from '@rserpool/virtual-network';
import type { Address } from '../../packages/sara/src/sessions/address.ts';
import { Dispatcher } from '../../packages/sara/src/sessions/sip/dispatcher.ts';
import { parseSip } from '../../packages/sara/src/sessions/sip/sip-message.ts';
import { headerOf, headersOf, writeMessage } from '../../packages/sara/src/sessions/text-message.ts';
import { cpuMs } from '../measures.ts';
import { testHost } from '../../packages/sara/test/test-host.ts';

const own = { host: '10.0.0.100', port: 5060 };
const phone = { host: '10.0.0.7', port: 5060 };
const server = { elementId: 1, host: '10.0.0.1', port: 5060 };

const description = ({ host }: Address): string =>
  `v=0\r\no=- 1 1 IN IP4 ${host}\r\ns=-\r\nc=IN IP4 ${host}\r\nt=0 0\r\nm=audio 40000 RTP/AVP 0\r\n`;

/** The engine without a network. It measures what a call costs, from INVITE to the answer of BYE, while others go on. */
export class Engine {
  readonly #dispatcher: Dispatcher;
  #sent: Uint8Array = new Uint8Array();
  #ports = 20_000;
  #calls = 0;

  constructor() {
    const host = testHost(new VirtualHost(new VirtualClock(1), 'dispatcher'), {
      isActive: () => true,
      sendSip: (data: Uint8Array) => void (this.#sent = data),
      takePorts: () => (this.#ports += 4), // numbers without sockets
      findServers: (onFound: (servers: readonly (typeof server)[]) => void) => onFound([server]),
    });
    const ignore = (): void => undefined;
    const events = { onCall: ignore, onCallGone: ignore, onPortsFree: ignore };
    this.#dispatcher = new Dispatcher(host, { address: own }, events);
  }

  /** Sets up calls until there are this many. */
  fill(calls: number): void {
    while (this.#calls < calls) this.#begin();
  }

  /** @returns processor time of one more call, in microseconds */
  measure(calls: number): number {
    const startMs = cpuMs();
    for (let made = 0; made < calls; made++) this.#end(this.#begin());
    return (1_000 * (cpuMs() - startMs)) / calls;
  }

  #begin(): string {
    const id = `call-${this.#calls++}`;
    this.#ask('INVITE', id, '');
    this.#answer();
    this.#ask('ACK', id, ';tag=server');
    return id;
  }

  #end(id: string): void {
    this.#ask('BYE', id, ';tag=server');
    this.#answer();
  }

  #ask(method: string, id: string, toTag: string): void {
    const body = method === 'INVITE' ? description(phone) : '';
    const request = writeMessage({
      start: `${method} sip:all@example.org SIP/2.0`,
      headers: [
        ['Via', `SIP/2.0/UDP ${phone.host}:${phone.port};branch=z9hG4bK${id}${method}`],
        ['From', '<sip:phone@example.org>;tag=phone'],
        ['To', `<sip:all@example.org>${toTag}`],
        ['Call-ID', id],
        ['CSeq', `${method === 'BYE' ? 2 : 1} ${method}`],
        ['Contact', `<sip:${phone.host}>`],
        ['Content-Type', 'application/sdp'],
      ],
      body,
    });
    this.#dispatcher.onSip(request, phone);
  }

  /** The server accepts what it was sent last. */
  #answer(): void {
    const request = parseSip(this.#sent);
    if (request === undefined) throw new Error('the dispatcher has sent nothing');
    const response = writeMessage({
      start: 'SIP/2.0 200 OK',
      headers: [
        ...headersOf(request, ['Via', 'From', 'Call-ID', 'CSeq', 'Record-Route', 'Content-Type']),
        ['To', `${headerOf(request, 'To').replace(/;tag=.*/, '')};tag=server`],
        ['Contact', `<sip:${server.host}>`],
      ],
      body: request.method === 'INVITE' ? description(server) : '',
    });
    this.#dispatcher.onSip(response, server);
  }
}
