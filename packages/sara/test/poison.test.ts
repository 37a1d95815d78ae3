import { expect, test, vi } from 'vitest';
import { Outages } from '../src/availability/outages.ts';
import { probeIntervalMs } from '../src/availability/server-health.ts';
import type { SipAddress } from '../src/sessions/address.ts';
import type { SipServer } from '../src/sessions/call.ts';
import type { SipMessage } from '../src/sessions/sip/sip-message.ts';
import { Scene } from './scene.ts';
import { phone, request, response } from './signalling.ts';
import type { Request } from './signalling.ts';
import { TestRtsp } from './test-rtsp.ts';

const addresses = (count: number): SipServer[] =>
  Array.from({ length: count }, (_, index) => ({
    elementId: index + 1,
    host: `10.0.0.${index + 1}`,
    port: 5060,
  }));
const overTcp: SipAddress = { ...phone, transport: 'tcp', connection: 'c' };
/** RFC 3261 sections 17.1.1.2 and 17.1.2.2. */
const inviteWaitsMs = [500, 1_000, 2_000, 4_000, 8_000, 16_000, 500];
const otherWaitsMs = [500, 1_000, 2_000, ...Array<number>(7).fill(4_000)];
const stepMs = 25;

/** Servers over UDP behind a firewall that drops ICMP. A server that crashes restarts under the same identifier. */
class Site {
  readonly scene: Scene;
  /** The identifier of the server in each crash. */
  readonly crashes: number[] = [];
  /** Of final responses to the client. */
  readonly statuses: number[] = [];
  readonly log = vi.fn();
  restartMs = 600;
  /** Whether a datagram to or from a server gets lost. */
  loses: (message?: SipMessage) => boolean = () => false;
  readonly #servers;
  readonly #furtherProbes = new Set<number>();
  #steps = 0;

  constructor(count: number) {
    this.#servers = addresses(count).map((address) => ({ ...address, outages: new Outages(), upAtMs: 0 }));
    this.scene = new Scene(
      {},
      {
        log: this.log,
        isConnected: () => true,
        outagesOf: (elementId) => this.#servers[elementId - 1]?.outages ?? new Outages(),
        probeSoon: (elementId) => void this.#furtherProbes.add(elementId),
      },
    );
    this.scene.servers = addresses(count);
  }

  run(durationMs: number): void {
    for (let passedMs = 0; passedMs < durationMs; passedMs += stepMs) {
      this.scene.clock.runFor(stepMs);
      this.#deliver();
      const isRegular = ++this.#steps % (probeIntervalMs / stepMs) === 0;
      for (const { elementId, outages, upAtMs } of this.#servers) {
        if (!this.#furtherProbes.delete(elementId) && !isRegular) continue;
        outages.onAsked();
        if (this.scene.clock.nowMs >= upAtMs && !this.loses() && !this.loses()) outages.onAnswer();
      }
    }
  }

  /** A client sends a request. Over UDP it repeats it until it has a response, or for as long as it may if it is deaf. */
  ask(given: Partial<Request> & Pick<Request, 'method'>, isDeaf = false): void {
    const from: SipAddress = given.from ?? phone;
    const known = this.statuses.length;
    for (const [index, waitMs] of (given.method === 'INVITE' ? inviteWaitsMs : otherWaitsMs).entries()) {
      if (this.statuses.length > known && !isDeaf) return;
      if (index === 0 || from.transport === undefined) this.#give(request({ from, ...given }), from);
      this.run(waitMs);
    }
  }

  #give(text: string, from: SipAddress): void {
    this.scene.dispatcher.onSip(Buffer.from(text.replaceAll('\n', '\r\n')), from);
  }

  #deliver(): void {
    const { sent, clock } = this.scene;
    for (let next = sent.shift(); next !== undefined; next = sent.shift()) {
      const { to, message } = next;
      const server = this.#servers.find(({ host }) => host === to.host);
      if (server === undefined) this.statuses.push(message.status ?? 0);
      else if (clock.nowMs < server.upAtMs || message.method === 'ACK' || this.loses(message)) continue;
      else if (message.uri.includes('666')) {
        this.crashes.push(server.elementId);
        server.upAtMs = clock.nowMs + this.restartMs;
      } else if (!this.loses()) this.#give(response(next, '200 OK', 'ben'), to);
    }
  }
}

const uri = 'sip:666:secret@example.org;token=secret';

test.each([
  ['INVITE', phone, [1, 2]],
  ['INVITE', overTcp, [1, 2]],
  ['REGISTER', phone, [1, 2]],
  ['MESSAGE', phone, [1, 1]],
  ['MESSAGE', overTcp, [1, 1]],
])(
  'a %s from %o that kills its servers stops at the second crash, however often it comes',
  (method, from, crashes) => {
    const site = new Site(4);
    site.run(1_000);
    site.ask({ method, from, uri }, true);
    expect([site.crashes, [...new Set(site.statuses)]]).toEqual([crashes, [500]]);
    expect(site.scene.dispatcher.refusals.givenUp[method]).toBe(1);
    expect(site.log.mock.calls.filter(([level]) => level === 'warn')).toEqual([
      [
        'warn',
        'servers lost during request',
        {
          ...{
            outcome: 'gave-up',
            method,
            uri: 'sip:666@example.org',
            callId: 'call-1',
            client: '10.0.1.7:5062',
          },
          servers: crashes.map((id) => `10.0.0.${id}:5060`),
        },
      ],
    ]);
  },
);

test('a request in a dialog kills its server only twice', () => {
  const site = new Site(2);
  site.run(1_000);
  site.ask({ method: 'INVITE' });
  site.ask({ method: 'INFO', toTag: 'ben', number: 2, uri }, true);
  expect([site.crashes, [...new Set(site.statuses)]]).toEqual([
    [1, 1],
    [200, 500],
  ]);
});

test('restarts between two regular probes do not take a third server', () => {
  for (let phaseMs = 0; phaseMs < probeIntervalMs; phaseMs += stepMs) {
    const site = new Site(4);
    site.restartMs = 60;
    site.run(1_000 + phaseMs);
    site.ask({ method: 'INVITE', uri }, true);
    expect([...new Set(site.crashes)]).toEqual([1, 2]);
    expect(site.crashes.length).toBeLessThanOrEqual(3);
  }
});

test.each(['INVITE', 'MESSAGE'])(
  'the only server gets copies of a %s for as long as it answers probes',
  (method) => {
    const site = new Site(1);
    let lostCopies = 0;
    site.loses = (message) => message !== undefined && lostCopies++ < 4;
    site.run(1_000);
    site.ask({ method });
    expect(site.statuses).toEqual([200]);
  },
);

test('a path that loses a fifth of all packets makes no request give up', () => {
  const site = new Site(3);
  const random = site.scene.clock.randomStream('loss');
  site.loses = () => random.nextBetween(0, 1) < 0.2;
  site.run(10_000);
  for (let count = 0; count < 200; count++)
    site.ask({ method: count % 2 === 0 ? 'REGISTER' : 'MESSAGE', callId: `call-${count}` });
  expect([...new Set(site.statuses)]).toEqual([200]);
});

test('answers that come late are no outage, and missing ones are', () => {
  const outages = new Outages();
  const exchange = (probes: number, answers: number): number => {
    for (let count = 0; count < probes; count++) outages.onAsked();
    for (let count = 0; count < answers; count++) outages.onAnswer();
    return outages.count;
  };
  expect([exchange(9, 0), exchange(1, 1), exchange(3, 3), exchange(2, 1), exchange(1, 1)]).toEqual([
    0, 0, 0, 1, 1,
  ]);
});

test.each([
  ['broken', true, 2, 500],
  ['refused', false, 4, 503],
])('an INVITE whose connections to servers are %s', (_, wasOpen, servers, status) => {
  const scene = new Scene({}, { flowTo: (peer) => ({ ...peer, connection: peer.host }) });
  scene.servers = addresses(5).map((server) => ({ ...server, transport: 'tcp' }));
  let sent = scene.ask('INVITE');
  let tried = 0;
  for (; sent.message.status === undefined; tried++) {
    scene.dispatcher.onConnectionEnded(sent.to.host, wasOpen);
    scene.clock.runFor(2);
    sent = scene.sent.at(-1) ?? sent;
  }
  expect([tried, sent.message.status]).toEqual([servers, status]);
});

test('an RTSP request stops at the second server that has got it, and refused connections do not count', () => {
  const rtsp = new TestRtsp();
  rtsp.servers = addresses(5);
  const connection = rtsp.connect(40_000);
  connection.ask('DESCRIBE rtsp://pool/film?token=secret RTSP/1.0\r\nCSeq: 1\r\n\r\n');
  for (const accepts of [false, true, false, true]) {
    if (accepts) connection.session.onServerConnected();
    connection.session.onServerClosed();
    rtsp.clock.runFor(2);
  }
  expect([connection.servers.length, connection.isClosed]).toEqual([4, true]);
  expect(connection.heard).toMatch(/^RTSP\/1.0 500 /);
  expect(rtsp.dispatcher.refusals.givenUp['DESCRIBE']).toBe(1);
});
