import { VirtualClock, VirtualHost } from '@rserpool/virtual-network';
import { expect, test } from 'vitest';
import { Replication } from '../src/recovery/replication.ts';
import { parseSip } from '../src/sessions/sip/sip-message.ts';
import { maxTransactionBytes, Transactions } from '../src/sessions/sip/transactions.ts';
import { ConnectedScene } from './connected-scene.ts';
import { linesOf, one, Scene, two } from './scene.ts';
import { phone, request } from './signalling.ts';
import { testHost } from './test-host.ts';

function withTcpServer(): ConnectedScene {
  const scene = new ConnectedScene();
  scene.servers = [{ ...one, transport: 'tcp' }];
  return scene;
}

/** When the dispatcher sends something in the next 40 s. */
function timesOf(scene: Scene): readonly number[] {
  const halves = Array.from({ length: 80 }, (_, half) => (half + 1) * 500);
  return halves.filter(() => scene.wait(500).length > 0);
}

test('timers G and H: a refusal from a connection is repeated towards UDP', () => {
  const scene = withTcpServer();
  scene.reply(scene.ask('INVITE'), 486);
  expect(timesOf(scene)).toEqual([500, 1_500, 3_500, 7_500, 11_500, 15_500, 19_500, 23_500, 27_500, 31_500]);
  expect(scene.clock.pendingTimers).toBe(0);
});

test.each([
  ['within a call', { toTag: 'ben', number: 2 }],
  ['that begins a call', { callId: 'other' }],
])('the ACK ends the repetition of a refused INVITE %s, and reaches the server', (_where, given) => {
  const scene = withTcpServer();
  scene.call();
  const refusal = scene.reply(scene.ask('INVITE', given), 488);
  expect(scene.wait(600)).toEqual([refusal]);
  expect(linesOf([scene.ask('ACK', { ...given, toTag: 'ben' })])).toEqual(['ACK to 10.0.0.1:5060']);
  expect([scene.successor().sent, scene.wait(40_000)]).toEqual([[], []]);
});

test('after a takeover, a refusal is repeated, and neither a call nor a MESSAGE is delivered again', () => {
  const active = withTcpServer();
  active.reply(active.ask('INVITE'), 486);
  active.reply(active.ask('MESSAGE', { callId: 'm' }), 202);
  const scene = active.successor();
  expect(linesOf(scene.wait(600))).toEqual(['486 to 10.0.1.7:5062']);
  expect(linesOf([scene.ask('INVITE'), scene.ask('MESSAGE', { callId: 'm' })])).toEqual([
    '486 to 10.0.1.7:5062',
    '202 to 10.0.1.7:5062',
  ]);
});

test('the BYE for a dead server is repeated by a dispatcher that learns of the call only after its takeover', () => {
  const former = new Scene();
  former.call();
  former.dispatcher.onServerLost(one.elementId);
  const scene = new Scene();
  const replication = new Replication(
    scene.dispatcher.host,
    scene.dispatcher.calls,
    () => undefined,
    () => true,
  );
  for (const call of former.replicated.values()) replication.onMessage({ type: 'missed', call });
  expect(linesOf(scene.wait(600))).toEqual(['BYE to 10.0.1.7:5062', 'BYE to 10.0.0.1:5060']);
});

test('an INVITE that the other dispatcher had no time to forward does not go to a server that is full by now', () => {
  const former = new Scene();
  former.ask('INVITE');
  const scene = new Scene({ callsPerServer: 1 });
  scene.call({ callId: 'newer' });
  const { host, calls } = scene.dispatcher;
  const replication = new Replication(
    host,
    calls,
    () => undefined,
    () => true,
  );
  for (const call of former.replicated.values()) replication.onMessage({ type: 'missed', call });
  expect(scene.ask('INVITE').to).toEqual(two);
});

test.each([
  ['MESSAGE', {}],
  ['REGISTER', {}],
  ['INVITE', {}],
  ['INFO', { callId: 'call-1', toTag: 'ben', number: 2 }],
])('a connection gets a %s once, and a copy gets the last response', (method, given) => {
  const scene = withTcpServer();
  scene.call();
  const copy = (): unknown => scene.take(request({ method, from: phone, callId: 'x', ...given }), phone);
  const sent = scene.ask(method, { callId: 'x', ...given });
  scene.wait(1_500);
  expect(copy()).toEqual([]);
  for (const status of [100, 200]) {
    const response = scene.reply(sent, status);
    scene.wait(10_000);
    expect(copy()).toEqual([response]);
  }
});

test('timers A and B: an INVITE from a connection is repeated towards UDP, and then gets 408', () => {
  const scene = new ConnectedScene();
  scene.servers = [one];
  const from = scene.connect(phone);
  scene.ask('INVITE', { from });
  expect(timesOf(scene).slice(0, 7)).toEqual([500, 1_500, 3_500, 7_500, 15_500, 31_500, 32_000]);
  expect(scene.records).toMatchObject([{ reason: 'no-answer', status: 408 }]);
});

test('a CANCEL that comes while a server is being looked for ends its INVITE', () => {
  const scene = new ConnectedScene();
  const from = scene.connect(phone);
  scene.dispatcher.onSip(Buffer.from(request({ method: 'INVITE', from }).replaceAll('\n', '\r\n')), from);
  scene.ask('CANCEL', { from });
  expect(linesOf(scene.sent)).toEqual(['200 to 10.0.1.7:5062', '487 to 10.0.1.7:5062']);
  expect(scene.dispatcher.calls.size).toBe(0);
});

test('a refused request stays refused for its copies, and counts once', () => {
  const scene = new Scene();
  scene.servers = [];
  scene.ask('INVITE');
  scene.servers = [one];
  scene.wait(31_000);
  expect(scene.ask('INVITE').message.status).toBe(503);
  expect(scene.ask('INVITE', { number: 2 }).to).toEqual(one);
  expect(scene.dispatcher.refusals.counts['no-server']).toBe(1);
});

test('a dispatcher that serves again repeats nothing that it has forwarded before', () => {
  const scene = new ConnectedScene();
  scene.ask('MESSAGE', { from: scene.connect(phone) });
  scene.dispatcher.onActive();
  expect(scene.wait(30_000)).toEqual([]);
});

test('above the limit of memory, the oldest transactions are forgotten with their timers', () => {
  const clock = new VirtualClock(1);
  const transactions = new Transactions(testHost(new VirtualHost(clock, 'dispatcher'), {}));
  const body = 'x'.repeat(maxTransactionBytes / 32);
  const requests = Array.from({ length: 40 }, (_, number) =>
    parseSip(Buffer.from(request({ method: 'MESSAGE', from: phone, number }).replaceAll('\n', '\r\n'))),
  ).filter((parsed) => parsed !== undefined);
  for (const { headers } of requests)
    transactions.respond({ start: 'SIP/2.0 200 OK', headers, body }, phone, 'client', 'keep');
  expect(requests.findIndex((copy) => transactions.absorbs(copy))).toBe(9);
  expect(clock.pendingTimers).toBe(31);
});

test('a CANCEL also cancels the copy of an INVITE that is deferred after a takeover', () => {
  const active = new ConnectedScene();
  active.ask('INVITE');
  const scene = active.successor();
  expect(scene.take(request({ method: 'INVITE', from: phone }), phone)).toEqual([]);
  scene.ask('CANCEL');
  expect(linesOf(scene.sent)).toEqual([
    '200 to 10.0.1.7:5062',
    '487 to 10.0.1.7:5062',
    'CANCEL to 10.0.0.1:5060',
  ]);
  expect(linesOf(scene.wait(5_000))).not.toContain('INVITE to 10.0.0.1:5060');
  expect(scene.records).toMatchObject([{ reason: 'cancelled', status: 487 }]);
});

test('after a CANCEL whose INVITE the server never got, a copy of that INVITE does not ring', () => {
  const scene = new Scene();
  scene.ask('INVITE');
  scene.reply(scene.ask('CANCEL'), 481);
  scene.wait(1_500);
  expect(scene.ask('INVITE').message.status).toBe(487);
  expect(scene.dispatcher.calls.countOf(one.elementId)).toBe(0);
});
