import { VirtualClock, VirtualHost } from '@rserpool/virtual-network';
import { expect, test, vi } from 'vitest';
import type { Address } from '../src/sessions/address.ts';
import type { SipServer } from '../src/sessions/call.ts';
import { ConnectionDispatcher } from '../src/sessions/connection-dispatcher.ts';
import type { DispatcherOptions } from '../src/sessions/protocol.ts';
import { own, phone, servers } from './signalling.ts';
import { testHost } from './test-host.ts';

const id = `${phone.host}:${phone.port}`;

class TestConnections {
  readonly clock = new VirtualClock(1);
  readonly dispatcher: ConnectionDispatcher;
  isActive = true;
  servers = servers;

  constructor(options: Partial<DispatcherOptions> = {}) {
    const host = testHost(new VirtualHost(this.clock, 'dispatcher'), {
      isActive: () => this.isActive,
      sendSip: () => undefined,
      takePorts: () => undefined,
      findServers: (onFound: (found: readonly SipServer[]) => void) =>
        void this.clock.setTimer(1, () => onFound(this.servers)),
    });
    const events = { onCall: () => undefined, onCallGone: () => undefined, onPortsFree: () => undefined };
    this.dispatcher = new ConnectionDispatcher(host, { address: own, ...options }, events);
  }

  /** @returns the servers to which the first packet went, until a moment later */
  open(port = phone.port): readonly (SipServer | undefined)[] {
    const chosen: (SipServer | undefined)[] = [];
    this.dispatcher.onOpen({ ...phone, port }, (server) => void chosen.push(server));
    this.clock.runFor(2);
    return chosen;
  }

  /** A minute passes, after which the kernel has heard these. @returns how many connections remain */
  sweep(...heard: readonly Address[]): number {
    this.clock.runFor(60_000);
    for (const client of heard) this.dispatcher.onHeard(client);
    this.dispatcher.sweep();
    return this.dispatcher.calls.size;
  }
}

test('a connection has one server, however often its first packet comes, until a while after its end', () => {
  const test = new TestConnections();
  const { dispatcher, clock } = test;
  expect(test.open()).toEqual([servers[0]]);
  expect(test.open()).toEqual([]);
  dispatcher.onEnd(phone, 'fin');
  expect(dispatcher.calls.countOf(1)).toBe(0);
  clock.runFor(10_000);
  test.servers = servers.toReversed();
  expect(test.open()).toEqual([servers[0]]); // the client uses the port again
  clock.runFor(600_000);
  expect(dispatcher.calls.get(id)?.state).toBe('established');
  dispatcher.onEnd(phone, 'rst');
  clock.runFor(60_000);
  expect(dispatcher.calls.size).toBe(0);
});

test('clients are refused when all servers are full, and nobody else answers them while the other dispatcher serves', () => {
  const test = new TestConnections({ callsPerServer: 1 });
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
  const { dispatcher } = test;
  test.open(1);
  test.open();
  expect(test.sweep(phone)).toBe(1);
  for (let minutes = 1; minutes < 60; minutes++) expect(test.sweep()).toBe(1);
  expect(test.sweep()).toBe(0);
  test.open();
  const onEnded = vi.fn();
  dispatcher.onServerLost(1, undefined, onEnded);
  expect(onEnded).toHaveBeenCalledWith(1);
  expect(dispatcher.calls.size).toBe(0);
});

test('a half-closed connection stays while its client acknowledges, also after three minutes of silence', () => {
  const test = new TestConnections();
  test.open();
  test.dispatcher.onEnd(phone, 'fin');
  test.clock.runFor(179_000);
  for (let minutes = 0; minutes < 90; minutes++) expect(test.sweep(phone)).toBe(1);
  test.clock.runFor(240_000);
  expect(test.dispatcher.calls.size).toBe(0);
});

test('a new connection from the port of a long closed one gets a server anew', () => {
  const test = new TestConnections();
  test.open();
  test.dispatcher.onEnd(phone, 'fin');
  test.servers = servers.slice(1);
  expect(test.sweep(phone)).toBe(1);
  expect(test.open()).toEqual([servers[1]]);
});

test('silence counts from a takeover', () => {
  const test = new TestConnections();
  test.open();
  test.isActive = false;
  test.clock.runFor(7_200_000);
  expect(test.sweep()).toBe(1);
  test.isActive = true;
  test.dispatcher.onActive();
  expect(test.sweep()).toBe(1);
});

test('the limit for each source counts connections', () => {
  const test = new TestConnections({ sourceLimitPerSecond: 1 });
  const chosen = Array.from({ length: 20 }, (_none, port) => test.open(port + 1)).flat();
  expect([chosen.length, test.dispatcher.refusals.dropped]).toEqual([11, { 'source-limit': 9 }]);
});
