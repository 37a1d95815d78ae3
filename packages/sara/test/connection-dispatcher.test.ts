import { VirtualClock, VirtualHost } from '@rserpool/world';
import { expect, test, vi } from 'vitest';
import type { SipServer } from '../src/sessions/call.ts';
import { ConnectionDispatcher } from '../src/sessions/connection-dispatcher.ts';
import { own, phone, servers } from './signalling.ts';
import { testHost } from './test-host.ts';

const id = `${phone.host}:${phone.port}`;

class TestConnections {
  readonly clock = new VirtualClock(1);
  readonly dispatcher: ConnectionDispatcher;
  isActive = true;

  constructor(callsPerServer = Infinity) {
    const host = testHost(new VirtualHost(this.clock, 'dispatcher'), {
      isActive: () => this.isActive,
      sendSip: () => undefined,
      takePorts: () => undefined,
      findServers: (onFound: (found: readonly SipServer[]) => void) =>
        void this.clock.setTimer(1, () => onFound(servers)),
    });
    const events = { onCall: () => undefined, onCallGone: () => undefined, onPortsFree: () => undefined };
    this.dispatcher = new ConnectionDispatcher(host, { address: own, callsPerServer }, events);
  }

  /** @returns the servers to which the first packet went, until a moment later */
  open(port = phone.port): readonly (SipServer | undefined)[] {
    const chosen: (SipServer | undefined)[] = [];
    this.dispatcher.onOpen({ ...phone, port }, (server) => void chosen.push(server));
    this.clock.runFor(2);
    return chosen;
  }
}

test('a connection has one server, however often its first packet comes, until a while after its end', () => {
  const test = new TestConnections();
  const { dispatcher, clock } = test;
  expect(test.open()).toEqual([servers[0]]);
  expect(test.open()).toEqual([]);
  dispatcher.onEnd(phone);
  expect(dispatcher.calls.countOf(1)).toBe(0);
  clock.runFor(10_000);
  expect(test.open()).toEqual([]); // the client uses the port again
  clock.runFor(60_000);
  expect(dispatcher.calls.get(id)?.state).toBe('established');
  dispatcher.onEnd(phone);
  clock.runFor(60_000);
  expect(dispatcher.calls.size).toBe(0);
});

test('clients are refused when all servers are full, and nobody else answers them while the other dispatcher serves', () => {
  const test = new TestConnections(1);
  expect([1, 2, 3].flatMap((port) => test.open(port))).toEqual([...servers, undefined]);
  expect(test.dispatcher.refusals.counts['servers-full']).toBe(1);
  test.isActive = false;
  expect(test.open(4)).toEqual([]);
});

test('the ports that SETUP names belong to the connection', () => {
  const test = new TestConnections();
  test.open();
  const setup = (ports: string): string =>
    `SETUP rtsp://x/1 RTSP/1.0\r\nTransport: RTP/AVP;client_port=${ports}`;
  for (const ports of ['6000-6001', '6002-6003', '6000-6001', '0-1'])
    test.dispatcher.onSetup(phone, setup(ports));
  const streams = test.dispatcher.calls.get(id)?.streams.map(({ client }) => client.rtcp);
  expect(streams).toEqual([6_003, 6_001].map((port) => ({ host: phone.host, port })));
});

test('a connection is forgotten if its client never says anything, is silent for an hour, or has a dead server', () => {
  const test = new TestConnections();
  const { dispatcher, clock } = test;
  const sweep = (...heard: readonly string[]): number => {
    clock.runFor(60_000);
    dispatcher.sweep(new Set(heard));
    return dispatcher.calls.size;
  };
  test.open(1);
  test.open();
  expect(sweep(id)).toBe(1);
  for (let minutes = 1; minutes < 60; minutes++) expect(sweep()).toBe(1);
  expect(sweep()).toBe(0);
  test.open();
  const onEnded = vi.fn();
  dispatcher.onServerLost(1, undefined, onEnded);
  expect(onEnded).toHaveBeenCalledWith(1);
  expect(dispatcher.calls.size).toBe(0);
});
