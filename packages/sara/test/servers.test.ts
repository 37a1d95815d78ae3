import { expect, test } from 'vitest';
import { ServerHealth, probeIntervalMs } from '../src/availability/server-health.ts';
import type { Health } from '../src/availability/server-health.ts';
import { valuesOf } from '../src/sessions/sip/sip-fields.ts';
import { branchOf } from '../src/sessions/sip/via.ts';
import { first, linesOf, one, outside, Scene, two, voice } from './scene.ts';
import { phone, request } from './signalling.ts';
import type { Sent } from './signalling.ts';

test('after a 503 the next server gets the INVITE, and the caller hears only the last refusal', () => {
  const scene = new Scene();
  const invite = scene.ask('INVITE');
  scene.reply(invite, 100);
  const second = scene.reply(invite, 503);
  expect(linesOf(scene.sent)).toEqual(['INVITE to 10.0.0.2:5060', 'ACK to 10.0.0.1:5060']);
  expect(branchOf(first(scene.sent.slice(1)).message)).toBe(branchOf(invite.message));
  expect(linesOf([scene.reply(second, 503)])).toEqual(['503 to 10.0.1.7:5062']);
  expect(branchOf(scene.ask('ACK', { toTag: 'ben' }).message)).toBe(branchOf(second.message));
});

test.each([
  [180, ['CANCEL to 10.0.0.1:5060']],
  [200, ['ACK to 10.0.0.1:5060', 'BYE to 10.0.0.1:5060']],
  [486, ['ACK to 10.0.0.1:5060']],
])('a silent server loses the call, and is dismissed when it says %i after all', (status, lines) => {
  const scene = new Scene({ retryAfterMs: 700 });
  const invite = scene.ask('INVITE');
  scene.reply(first(scene.wait(710)), 200);
  scene.reply(invite, status, { tag: 'late' });
  expect(linesOf(scene.sent)).toEqual(lines);
  expect(scene.replicated.get('call-1')).toMatchObject({ state: 'established', server: two });
});

test('a second server that has got the INVITE from the other dispatcher is dismissed', () => {
  const scene = new Scene();
  const invite = scene.ask('INVITE');
  scene.reply(invite, 200);
  scene.reply({ ...invite, to: two }, 200, { tag: 'rival' });
  expect(linesOf(scene.sent)).toEqual(['ACK to 10.0.0.2:5060', 'BYE to 10.0.0.2:5060']);
  expect(scene.replicated.get('call-1')).toMatchObject({ state: 'established', server: one });
});

test('a caller who has missed the 200 of a server that then died gets 503', () => {
  const scene = new Scene();
  scene.reply(scene.ask('INVITE'), 200);
  scene.dispatcher.onServerLost(one.elementId);
  scene.wait(100);
  expect(linesOf([scene.ask('INVITE')])).toEqual(['503 to 10.0.1.7:5062']);
});

test('no second server gets what is being tried, is cancelled, or could be delivered twice', () => {
  const scene = new Scene();
  scene.reply(scene.ask('INVITE', { callId: 'tried' }), 100);
  for (const method of ['INVITE', 'CANCEL']) scene.ask(method);
  scene.ask('MESSAGE', { callId: 'message' });
  expect(scene.wait(10_000)).toEqual([]);
});

test.each(['REGISTER', 'SUBSCRIBE', 'MESSAGE'])('a %s gets 503 if its last server dies', (method) => {
  const scene = new Scene();
  scene.reply(scene.ask(method), 503);
  scene.dispatcher.onServerLost(two.elementId);
  expect(linesOf(scene.wait(100))).toEqual(['503 to 10.0.1.7:5062']);
  expect(scene.replicated.size).toBe(0);
});

test.each(['INVITE', 'REGISTER'])('by default, an ignored %s goes to the next server after 2 s', (method) => {
  const scene = new Scene();
  scene.ask(method);
  expect(scene.wait(1_900)).toEqual([]);
  expect(linesOf(scene.wait(200))).toEqual([`${method} to 10.0.0.2:5060`]);
});

test('by default, a server is dead after 30 s without an answer to five probes a second', () => {
  const state = new ServerHealth({});
  state.onAnswer(false);
  for (let count = 0; count < 5 * 30; count++) state.onAsked();
  expect(state.health).toBe('silent');
  state.onAsked();
  expect(state.health).toBe('dead');
});

test('silence stops new calls soon, and means death much later', () => {
  const state = new ServerHealth({ deadAfterMs: 10_000 });
  const after = (ms: number): Health => {
    for (let passedMs = 0; passedMs < ms; passedMs += probeIntervalMs) state.onAsked();
    return state.health;
  };
  expect(after(60_000)).toBe('up'); // it may not know OPTIONS
  state.onAnswer(false);
  expect([after(800), after(200), after(9_000), after(200)]).toEqual(['up', 'silent', 'silent', 'dead']);
  state.onAnswer(true);
  expect(state.health).toBe('refusing');
  state.onClosed();
  expect(state.health).toBe('dead');
});

test.each([
  [0, 600],
  [60_000, 90_000],
])('the call of a dead server, whose media flows for %i ms more, ends after %i ms', (flowsMs, endsMs) => {
  const scene = new Scene();
  const state = new ServerHealth({});
  scene.call();
  state.onClosed();
  let passedMs = 0;
  let ended = 0;
  for (; passedMs < 100_000; passedMs += 200) {
    if (passedMs <= flowsMs) scene.speak('server', voice);
    scene.dispatcher.onServerLost(1, state.flowTest(scene.clock.nowMs, 0), (count) => (ended += count));
    if (ended > 0) break;
    scene.wait(200);
  }
  expect([passedMs, scene.records[0]?.reason]).toEqual([endsMs, 'server-lost']);
});

test("the dispatcher's own BYE follows the routes of each side", () => {
  const scene = new Scene();
  const invite = scene.ask('INVITE', { callId: 'a@b', headers: 'Record-Route: <sip:10.0.1.7:5062;lr>\n' });
  scene.reply(invite, 200, { headers: 'Record-Route: <sip:10.0.5.5;lr>, <sip:10.0.0.1;lr>\n' });
  scene.wait(0);
  scene.dispatcher.onServerLost(1);
  expect(scene.sent.map(({ message }) => valuesOf(message, 'Route'))).toEqual([
    ['<sip:10.0.1.7:5062;lr>'],
    ['<sip:10.0.0.1;lr>', '<sip:10.0.5.5;lr>'],
  ]);
  expect(branchOf(first(scene.sent).message)).toMatch(/^z9hG4bK[\w-]+$/);
});

test.each(['Replaces', 'Join'])('%s finds its call, even at a server that is full or has left', (name) => {
  const scene = new Scene({ callsPerServer: 1 });
  scene.call();
  scene.servers = [two];
  expect(
    scene.ask('INVITE', { callId: 'other', headers: `${name}: call-1 ;to-tag=ben;from-tag=anna\n` }).to,
  ).toEqual(one);
});

test.each([
  ['callee', 'sip:ben@example.org', two],
  ['callee', 'sip:ben@10.0.0.1:5060', one],
  ['callee', 'sip:nobody@example.org', one],
  ['caller', 'sip:ben@example.org', one],
] as const)(
  'with affinity to the %s, Replaces for %s, who may have registered elsewhere, goes to %o',
  (affinity, uri, to) => {
    const scene = new Scene({ affinity, callsPerServer: 1 });
    scene.servers = [one];
    scene.call({ uri: 'sip:carl@example.org' });
    scene.servers = [two];
    scene.reply(scene.ask('REGISTER', { callId: 'r' }), 200);
    scene.ask('INVITE', { callId: 'fills the server', uri: 'sip:dora@example.org' });
    scene.servers = [one, two];
    const headers = 'Replaces: call-1;to-tag=anna;from-tag=ben\n';
    expect(scene.ask('INVITE', { callId: 'other', uri, headers }).to).toEqual(to);
  },
);

test('a phone registers again at its server, whatever it changes, and elsewhere when that is gone', () => {
  const scene = new Scene();
  scene.reply(scene.ask('REGISTER'), 200);
  scene.servers = [two, one];
  expect(scene.ask('REGISTER', { number: 2, fromTag: 'new' }, outside).to).toEqual(one);
  scene.wait(600_000);
  scene.reply(scene.ask('REGISTER', { number: 3 }), 200);
  expect(scene.dispatcher.calls.countOf(one.elementId)).toBe(0);
  expect(scene.ask('REGISTER', { number: 4 }).to).toEqual(one);
  scene.servers = [two];
  expect(scene.ask('REGISTER', { number: 5 }).to).toEqual(two);
});

test('with affinity, numbers spread, and each stays at its server while the pool grows', () => {
  const scene = new Scene({ affinity: 'callee' });
  const dial = (form: (room: number) => string): readonly string[] =>
    Array.from({ length: 100 }, (_, room) => scene.call({ uri: form(room), callId: form(room) }).to.host);
  const hosts = dial((room) => `sip:+4930${room}@example.org`);
  expect(Math.abs(hosts.filter((host) => host === one.host).length - 50)).toBeLessThan(15);
  scene.servers = [{ elementId: 3, host: '10.0.0.3', port: 5060 }, two, one];
  expect(dial((room) => `tel:%2B49-30-${room};ext=1`)).toEqual(hosts);
});

test.each([one, two])('with affinity, a call goes to where its callee has registered: $host', (home) => {
  const scene = new Scene({ affinity: 'callee' });
  scene.servers = [home];
  scene.reply(scene.ask('REGISTER', { callId: 'r', uri: 'sip:example.org' }), 200);
  scene.servers = [one, two];
  expect(scene.ask('INVITE').to).toEqual(home);
});

test('after a takeover, a server may repeat a lost answer before it gets the INVITE again', () => {
  const scene = new Scene();
  const invite = scene.ask('INVITE');
  scene.dispatcher.onActive();
  scene.wait(1_200);
  expect(inviteAgain(scene)).toEqual([invite]);
  scene.dispatcher.onActive();
  scene.wait(500);
  expect(inviteAgain(scene)).toEqual([]);
  expect(scene.wait(600)).toEqual([]);
  const ok = scene.reply(invite, 200);
  expect(scene.wait(1_000)).toEqual([]);
  expect(inviteAgain(scene)).toEqual([ok]);
});

test('an INVITE that comes again soon after a takeover goes on once, if its server stays silent', () => {
  const scene = new Scene();
  const invite = scene.ask('INVITE');
  scene.dispatcher.onActive();
  expect([...inviteAgain(scene), ...inviteAgain(scene), ...scene.wait(1_100)]).toEqual([]);
  expect(scene.wait(100)).toEqual([invite]);
  const { to, message } = first(scene.wait(2_100));
  expect([to, message.method]).toEqual([two, 'INVITE']);
});

test.each([
  ['its server rings', (scene: Scene, invite: Sent) => scene.reply(invite, 180)],
  ['the dispatcher stands by again', (scene: Scene) => (scene.isActive = false)],
])('an INVITE that has waited after a takeover goes nowhere if %s', (_, meanwhile) => {
  const scene = new Scene();
  const invite = scene.ask('INVITE');
  scene.dispatcher.onActive();
  inviteAgain(scene);
  meanwhile(scene, invite);
  expect(scene.wait(5_000)).toEqual([]);
});

function inviteAgain(scene: Scene): readonly Sent[] {
  return scene.take(request({ method: 'INVITE', from: phone }), phone);
}
