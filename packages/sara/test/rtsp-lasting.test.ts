import { expect, test } from 'vitest';
import { partnerMessages, textOf } from '../src/recovery/partner-messages.ts';
import { recordedAnswer, recording } from './rtsp-recording.ts';
import { play, servers, TestRtsp } from './test-rtsp.ts';

const [options = '', , setup = '', , playRequest = '', teardown = ''] = recording.map(([request]) => request);
const video = { host: '10.0.0.1', port: 50_022 };
const reports = { host: '10.0.1.7', port: 6_957 };
const keeping = (): TestRtsp => new TestRtsp(Infinity, { keepsRtspSessions: true });

/** Lets time pass, with a packet from each of the sides every second. */
function stream(
  { dispatcher, clock }: TestRtsp,
  seconds: number,
  ...sides: readonly ('client' | 'server')[]
): void {
  for (let second = 0; second < seconds; second++) {
    if (sides.includes('server')) dispatcher.calls.route(20_006, video);
    if (sides.includes('client')) dispatcher.calls.route(20_005, reports);
    clock.runFor(1_000);
  }
}

test('streams outlive their connection, and a second one reaches their server although all are full', () => {
  const test = new TestRtsp(1, { keepsRtspSessions: true });
  const first = test.connect(1);
  play(first);
  first.session.end();
  stream(test, 200, 'client', 'server');
  expect(test.dispatcher.calls.route(20_006, video)?.to).toEqual({ host: '10.0.1.7', port: 6_956 });
  test.connect(2).ask(options);

  const second = test.connect(3);
  expect(second.answer(recordedAnswer(second.ask(teardown)))).toContain('200 OK');
  expect([second.servers, test.openPorts.size, test.records]).toEqual([[servers[0]], 0, []]);
  second.session.end();
  expect([test.records, test.dispatcher.calls.countOf(1)]).toEqual([['closed'], 0]);
});

test('a session may use two connections at once, and ends with the last of them', () => {
  const test = keeping();
  const [first, second] = [test.connect(1), test.connect(2)];
  play(first);
  second.answer(recordedAnswer(second.ask(teardown)));
  second.session.end();
  expect([test.openPorts.size, test.records]).toEqual([0, []]);
  first.session.end();
  expect(test.records).toEqual(['closed']);
});

test('another host cannot name a session, and a new one from the same port does not replace it', () => {
  const test = keeping();
  const first = test.connect(1);
  play(first);
  first.session.end();
  test.servers = servers.slice(1);
  const stranger = test.connect(1, '10.0.1.8');
  stranger.ask(teardown);
  const again = test.connect(1);
  again.ask(options);
  again.session.end();
  expect([stranger.servers, again.servers]).toEqual([[servers[1]], [servers[1]]]);
  expect([test.dispatcher.calls.countOf(1), test.openPorts.size]).toEqual([1, 2]);
});

test.each([
  ['/camera', [], '454 Session Not Found'],
  ['/camera2', [servers[0]], ''],
])('two servers give out one ID, the second for %s: only the path may decide', (path, reached, heard) => {
  const test = keeping();
  for (const [index, name] of ['/camera', path].entries()) {
    test.servers = servers.slice(index, index + 1);
    const connection = test.connect(index + 1);
    connection.answer(recordedAnswer(connection.ask(setup.replace(/\/camera\S*/, name))));
    connection.session.end();
  }
  const again = test.connect(3);
  again.ask(teardown);
  expect([again.servers, again.heard.split('\r')[0]?.slice(9)]).toEqual([reached, heard]);
  expect(test.dispatcher.refusals.dropped).toEqual(heard === '' ? {} : { 'unknown-dialog': 1 });
});

test.each([
  ['', 60],
  [';timeout=20', 20],
])("a session ends when its client is silent for the server's timeout: %s", (parameter, seconds) => {
  const test = keeping();
  const connection = test.connect(1);
  connection.answer(recordedAnswer(connection.ask(setup)).replace(/^Session: \w+/m, `$&${parameter}`));
  stream(test, 200, 'server');
  connection.session.end();
  stream(test, seconds, 'server');
  expect(test.records).toEqual([]);
  stream(test, 10, 'server');
  expect([test.records, test.openPorts.size]).toEqual([['silence'], 0]);
});

test('a session with an interleaved stream ends with its connection', () => {
  const test = keeping();
  const connection = test.connect(1);
  play(connection);
  connection.ask('SETUP rtsp://sara/camera/stream=2 RTSP/1.0\r\nCSeq: 9\r\nTransport: RTP/AVP/TCP\r\n\r\n');
  connection.answer('RTSP/1.0 200 OK\r\nCSeq: 9\r\nTransport: RTP/AVP/TCP;interleaved=0-1\r\n\r\n');
  connection.answer(recordedAnswer(connection.ask(playRequest)));
  connection.session.end();
  expect([test.records, test.openPorts.size]).toEqual([['closed'], 0]);
});

test('the standby continues the streams, and resets their connection only when the session is over', () => {
  const active = keeping();
  const standby = active.withStandby();
  play(active.connect(1));
  active.connect(2);
  stream(standby, 200);
  standby.takeOver();
  stream(standby, 100, 'client', 'server');
  expect(standby.dispatcher.calls.route(20_006, video)?.to).toEqual({ host: '10.0.1.7', port: 6_956 });
  expect(new Set(standby.resets.flat())).toEqual(new Set([2]));

  standby.dispatcher.onServerLost(1);
  standby.clock.runFor(1);
  expect([standby.resets.at(-1), standby.records]).toEqual([[1], ['server-lost']]);
});

test('a further takeover spares a connection without requests for as long as its host gets streams', () => {
  const active = keeping();
  const standby = active.withStandby();
  const first = active.connect(1);
  play(first);
  stream(active, 1, 'server');
  first.session.end();
  const connections = [active.connect(2), active.connect(3), active.connect(4, '10.0.1.8')];
  connections[1]?.ask(options);
  active.standBy();
  active.dispatcher.onClosing(true);
  expect(connections.map(({ isReset }) => isReset)).toEqual([false, true, true]);

  standby.takeOver();
  stream(standby, 100, 'client', 'server');
  expect(new Set(standby.resets.flat())).toEqual(new Set([3, 4]));
  standby.dispatcher.onServerLost(1);
  standby.clock.runFor(31_000);
  expect([standby.resets.at(-1), standby.dispatcher.copies.size]).toEqual([[2], 0]);
});

test('a viewer is reset within ten seconds if its server has ended the session with the connection', () => {
  const active = keeping();
  const standby = active.withStandby();
  play(active.connect(1));
  standby.takeOver();
  stream(standby, 6, 'client');
  expect(standby.resets).toEqual([]);
  stream(standby, 3, 'client');
  expect(standby.resets[0]).toEqual([1]);
});

test('a viewer that waits for the answer to PLAY is reset at once', () => {
  const active = keeping();
  const standby = active.withStandby();
  const connection = active.connect(1);
  connection.answer(recordedAnswer(connection.ask(setup)));
  connection.ask(playRequest);
  standby.takeOver();
  standby.clock.runFor(1);
  expect(standby.resets).toEqual([[1]]);
});

test('the standby forgets a session that has ended, or that comes back without its timeout', () => {
  const active = keeping();
  const standby = active.withStandby();
  const [ending, other] = [active.connect(1), active.connect(2)];
  play(ending);
  play(other);
  expect(standby.dispatcher.calls.size).toBe(2);
  ending.answer(recordedAnswer(ending.ask(teardown)));
  const [copy] = standby.dispatcher.calls.live();
  if (copy === undefined) throw new Error('expected the other session');
  const message = { type: 'call', call: copy } as const;
  expect(partnerMessages.parse(JSON.parse(textOf(message)))).toEqual(message);

  const { rtsp, ...returned } = copy;
  expect(rtsp).toMatchObject({ timeoutMs: 60_000, hasStarted: true });
  standby.dispatcher.copies.copy(returned);
  standby.takeOver();
  standby.clock.runFor(31_000);
  expect([standby.dispatcher.calls.size, standby.dispatcher.copies.size, standby.records]).toEqual([
    0,
    0,
    [],
  ]);
});

test.each([
  [true, true, []],
  [false, false, ['closed']],
])(
  'a dispatcher that ends, with a partner: %s, resets an idle connection: %s, but never a streaming one',
  (hasPartner, isReset, records) => {
    const test = keeping();
    const [playing, idle] = [test.connect(1), test.connect(2)];
    play(playing);
    stream(test, 1, 'server');
    test.standBy();
    test.dispatcher.onClosing(hasPartner);
    expect([playing.isReset, idle.isReset, test.records]).toEqual([false, isReset, records]);
  },
);
