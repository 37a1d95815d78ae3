import type { VirtualNode } from '@rserpool/virtual-network';
import { audioDescription } from '../src/demo/answering-server.ts';
import type { Address } from '../src/sessions/address.ts';
import { sides } from '../src/sessions/call.ts';
import type { Side } from '../src/sessions/call.ts';
import { mediaTargets } from '../src/sessions/sip/session-description.ts';
import { parseSip } from '../src/sessions/sip/sip-message.ts';
import type { SipMessage } from '../src/sessions/sip/sip-message.ts';
import { headersOf, writeMessage } from '../src/sessions/text-message.ts';
import type { HeaderField } from '../src/sessions/text-message.ts';
import type { CallWorld, Receiver } from './call-world.ts';
import { sendUntilAnswered, shared } from './virtual-server.ts';
import type { VirtualServer } from './virtual-server.ts';

/** A transaction. Its last response is the one that the asker must get. */
interface Ask {
  readonly by: Side;
  readonly method: string;
  /** Outside of a dialog, and with a Call-ID of this name. */
  readonly begins?: string;
  /** The fork that it is for. */
  readonly tag?: string;
  readonly headers?: readonly HeaderField[];
  /** A port for its SDP. */
  readonly offers?: number;
  readonly responses: readonly (readonly [status: number, port?: number, tag?: string])[];
}

/** A transaction; audio that has to arrive at these ports; or a turn to the leg that a side has begun. */
type Step =
  Ask | { readonly ports: Record<Side, number>; readonly isHeld?: true } | { readonly turnTo: Side };

const ok = [[200]] as const;
const register: Ask = {
  by: 'client',
  method: 'REGISTER',
  begins: 'r',
  headers: [['Expires', '40']],
  responses: ok,
};
const invite = (by: Side): Ask => ({
  by,
  method: 'INVITE',
  begins: 'c',
  offers: 100,
  responses: [[200, 100]],
});
const talk = { ports: { client: 100, server: 100 } };
const bye = (by: Side): Ask => ({ by, method: 'BYE', responses: ok });
const notify = (state: string): Ask => ({
  by: 'server',
  method: 'NOTIFY',
  headers: [['Subscription-State', state]],
  responses: ok,
});

const scripts: Readonly<Record<string, readonly Step[]>> = {
  'called and held': [
    register,
    invite('server'),
    talk,
    { by: 'server', method: 'INVITE', offers: 100, responses: [[200, 100]] },
    { ...talk, isHeld: true },
    bye('client'),
  ],
  spiral: [
    register,
    invite('client'),
    invite('server'),
    talk,
    bye('client'),
    { turnTo: 'client' },
    talk,
    bye('server'),
  ],
  fork: [
    {
      ...invite('client'),
      responses: [
        [183, 102, 'other'],
        [200, 100],
      ],
    },
    { ...bye('client'), tag: 'other' },
    talk,
    bye('server'),
  ],
  'refused offer': [
    invite('client'),
    talk,
    { by: 'client', method: 'UPDATE', offers: 0, responses: [[488]] },
    { ...talk, isHeld: true },
    bye('client'),
  ],
  'moved port': [
    invite('client'),
    { by: 'server', method: 'UPDATE', offers: 104, responses: [[200, 106]] },
    { ports: { client: 106, server: 104 } },
    bye('server'),
  ],
  password: [invite('client'), { ...bye('client'), responses: [[407]] }, talk, bye('client')],
  transfer: [
    invite('client'),
    { by: 'client', method: 'REFER', responses: [[202]] },
    notify('active;expires=40'),
    bye('client'),
    notify('terminated'),
  ],
  subscription: [
    { by: 'client', method: 'SUBSCRIBE', begins: 's', responses: ok },
    notify('active;expires=40'),
    notify('terminated'),
  ],
};

/** The phone's NAT adds this to its ports. */
const natShift = 1_000;
const privateHost = '192.168.1.2';

/** A phone behind NAT and its server, which follow a script that is drawn from the seed. */
export class VirtualConversation implements Receiver {
  readonly node: VirtualNode;
  readonly id: string;
  readonly #world: CallWorld;
  readonly #name: string;
  readonly #steps: readonly Step[];
  /** Of the step, which is also its CSeq. */
  #index = -1;
  #stop: () => void = () => undefined;
  #server: VirtualServer | undefined;
  #path = '';
  #callId = '';
  #caller: Side = 'client';
  /** Where to send audio, by caller and side. */
  readonly #targets = new Map<string, Address | undefined>();
  readonly #heard = new Set<Side>();

  constructor(world: CallWorld, host: string) {
    const all = Object.entries(scripts);
    [this.#name, this.#steps] = all[world.random.nextUint32() % all.length] ?? ['', []];
    this.#world = world;
    this.id = `script-${host}`;
    this.node = world.network.node(host);
    world.attach(host, this);
    this.#next();
  }

  /** Whether it waits for the answer to a request outside of a dialog. */
  get isBeginning(): boolean {
    return 'begins' in (this.#steps[this.#index] ?? {});
  }

  onDatagram(data: Uint8Array, port: number): void {
    this.receive('client', data, port - natShift);
  }

  receive(side: Side, data: Uint8Array, port: number, server?: VirtualServer): void {
    const step = this.#steps[this.#index];
    const message = parseSip(data);
    if (step === undefined || 'turnTo' in step) return;
    if ('ports' in step) {
      if (port === step.ports[side] && Buffer.from(data).toString() === `${this.id} ${this.#index}`)
        this.#heard.add(side);
      if (this.#heard.size === (step.isHeld ? 1 : 2)) this.#next();
    } else if (message?.cseq === this.#index && message.method === step.method) {
      if (message.body !== '')
        this.#targets.set(
          this.#caller + side,
          mediaTargets(message.body)[0]?.rtp ?? this.#targets.get(this.#caller + side),
        );
      if (message.status === undefined) this.#respond(step, message, side, server ?? this.#server);
      else if (message.status >= 200) this.#onResponse(step, message);
    }
  }

  #respond(step: Ask, request: SipMessage, side: Side, server: VirtualServer | undefined): void {
    if (side === step.by || (step.begins === undefined && server !== this.#server)) this.#fail('goes astray');
    this.#path = request.headers.find(([name]) => name === 'Path')?.[1] ?? this.#path;
    for (const [status, port, tag = 'callee'] of step.responses) {
      const copied = headersOf(request, ['Via', 'From', 'Call-ID', 'CSeq', 'Record-Route']);
      const to = `<sip:b@example.org>;tag=${request.toTag || tag}`;
      this.#send(side, `SIP/2.0 ${status} ${server?.elementId ?? ''}`, [...copied, ['To', to]], port, server);
    }
  }

  #onResponse(step: Ask, { status, start }: SipMessage): void {
    // Desk phones check that the subscribers of a drained server are told.
    const isDrained = this.#name === 'subscription' && this.#server?.wasDrained === true;
    if ((status === 503 && step.begins !== undefined) || (status === 481 && isDrained)) this.#end();
    else if (status !== step.responses.at(-1)?.[0]) this.#fail(`gets ${status ?? ''}`);
    else {
      if (step.begins !== undefined) this.#server = this.#world.allServers.get(Number(start.split(' ')[2]));
      this.#next();
    }
  }

  #next(): void {
    this.#stop();
    this.#heard.clear();
    const step = this.#steps[++this.#index];
    if (step === undefined) this.#world.finishedScripts.add(this.#name);
    else if ('turnTo' in step) {
      this.#caller = step.turnTo;
      this.#next();
    } else {
      const send = (): void => ('ports' in step ? this.#speak(step.ports, step.isHeld) : this.#ask(step));
      const begin = (): void => {
        this.#stop = sendUntilAnswered(this.#world, this.node, send, () => this.#fail('waits in vain'), 500);
      };
      this.#world.clock.setTimer(this.#world.random.nextBetween(0, 1_500), begin, this.node);
    }
  }

  #ask({ by, method, begins, tag = 'callee', headers = [], offers }: Ask): void {
    if (begins !== undefined) [this.#callId, this.#caller] = [`${this.id}/${begins}`, by];
    const [from, to] = by === this.#caller ? ['caller', tag] : [tag, 'caller'];
    const fields: HeaderField[] = [
      ['Via', `SIP/2.0/UDP ${this.#hostOf(by, this.#server)};branch=z9hG4bK${this.#index}`],
      ['From', `<sip:a@example.org>;tag=${from}`],
      ['To', `<sip:${this.id}@example.org>${begins === undefined ? `;tag=${to}` : ''}`],
      ['Call-ID', this.#callId],
      ['CSeq', `${this.#index} ${method}`],
      ...headers,
    ];
    if (begins !== undefined && by === 'server') fields.push(['Route', this.#path]);
    this.#send(by, `${method} sip:${begins ?? 'b'}@example.org SIP/2.0`, fields, offers, this.#server);
  }

  #speak(ports: Record<Side, number>, isHeld = false): void {
    for (const side of isHeld ? (['server'] as const) : sides) {
      const to = this.#targets.get(this.#caller + side);
      if (to !== undefined)
        this.#transmit(Buffer.from(`${this.id} ${this.#index}`), side, ports[side], to, this.#server);
    }
  }

  #send(
    side: Side,
    start: string,
    fields: readonly HeaderField[],
    port: number | undefined,
    server: VirtualServer | undefined,
  ): void {
    const host = this.#hostOf(side, server);
    const headers = [
      ...fields,
      ['Contact', `<sip:${this.id}@${host}>`],
      ['Content-Type', 'application/sdp'],
    ] as const;
    const body = port === undefined ? '' : audioDescription({ host, port });
    this.#transmit(writeMessage({ start, headers, body }), side, 5060, shared, server);
  }

  #transmit(
    data: Uint8Array,
    side: Side,
    port: number,
    to: Address,
    server: VirtualServer | undefined,
  ): void {
    if (this.#server?.node.alive === false) return;
    if (side === 'client') this.#world.send(data, { host: this.node.address, port: port + natShift }, to);
    else if (server !== undefined) this.#world.send(data, { host: server.host, port }, to);
  }

  #hostOf(side: Side, server: VirtualServer | undefined): string {
    return side === 'client' ? privateHost : (server?.host ?? '');
  }

  #fail(text: string): void {
    if (this.#server?.node.alive !== false)
      this.#world.violate(this.id, `${this.#name}, step ${this.#index} ${text}`);
    this.#end();
  }

  #end(): void {
    this.#stop();
    this.#index = Infinity;
  }
}
