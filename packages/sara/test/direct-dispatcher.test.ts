import { VirtualClock, VirtualHost } from '@rserpool/virtual-network';
import { expect, test } from 'vitest';
import { DirectDispatcher } from '../src/sessions/sip/direct-dispatcher.ts';
import { own, phone, request, servers } from './signalling.ts';
import { noEvents, testHost } from './test-host.ts';

test('an unanswered INVITE is not retried on another server, and gets 503 when its server dies', () => {
  const clock = new VirtualClock(1);
  const sent: string[] = [];
  const host = testHost(new VirtualHost(clock, 'dispatcher'), {
    findServers: (onFound) => onFound(servers),
    knownServers: () => servers,
    sendSip: (data, to) => void sent.push(`${Buffer.from(data).toString().split('\r\n')[0]} to ${to.host}`),
  });
  const dispatcher = new DirectDispatcher(host, { address: own }, noEvents);
  const invite = Buffer.from(request({ method: 'INVITE', from: phone }).replaceAll('\n', '\r\n'));
  const receivers: number[] = [];
  // The phone retransmits, far beyond the 2 s after which the relay would try the next server.
  for (const waitMs of [500, 1_000, 2_000, 4_000, 8_000]) {
    dispatcher.onSip(invite, phone, ({ elementId }) => receivers.push(elementId));
    clock.runFor(waitMs);
  }
  expect(sent).toEqual([]);
  dispatcher.onServerLost(1);
  clock.runFor(100);
  expect(receivers).toEqual([1, 1, 1, 1, 1]);
  expect(sent).toEqual([
    `SIP/2.0 503 Service Unavailable to ${phone.host}`,
    'CANCEL sip:ben@example.org SIP/2.0 to 10.0.0.1',
  ]);
});
