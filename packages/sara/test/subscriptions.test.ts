import { expect, test } from 'vitest';
import { probeIntervalMs, ServerHealth } from '../src/availability/server-health.ts';
import { headerOf } from '../src/sessions/text-message.ts';
import { ConnectedScene } from './connected-scene.ts';
import { first, inside, linesOf, one, outside, Scene, two } from './scene.ts';
import { phone } from './signalling.ts';
import type { Sent } from './signalling.ts';

const lamp = { headers: 'Event: dialog\n' };
const granted = { headers: 'Expires: 7200\n' };
const notice = (number: number, event = 'dialog', more = '') => ({
  number,
  headers: `Event: ${event}\nSubscription-State: active\n${more}`,
});

/** The events of the NOTIFYs that ask for a new subscription. */
const deactivated = (sent: readonly Sent[]): readonly string[] =>
  sent
    .filter(({ message }) => headerOf(message, 'Subscription-State') === 'terminated;reason=deactivated')
    .map(({ message }) => headerOf(message, 'Event'));

test('a subscription outlasts the closed port of its server', () => {
  const scene = new Scene();
  scene.reply(scene.ask('SUBSCRIBE', lamp), 200, granted);
  scene.dispatcher.onServerLost(one.elementId);
  expect(scene.askBack('NOTIFY', notice(1)).to).toEqual(phone);
});

test('a server with a closed port is gone only after the time of a restart, which counts anew each time', () => {
  const state = new ServerHealth({ deadAfterMs: 5 * probeIntervalMs });
  const isGoneAfter = (probes: number): boolean => {
    state.onAnswer(false);
    for (let probe = 0; probe < probes; probe++) {
      state.onAsked();
      state.onClosed();
    }
    return state.isGone;
  };
  expect([5, 5, 6, 1].map(isGoneAfter)).toEqual([false, false, true, false]);
});

test.each([[[]], [['dialog', 'presence;id=7']]])(
  'each subscription of a dialog ends, after NOTIFYs for %j (RFC 6665 section 4.1.3)',
  (events) => {
    const scene = new Scene();
    const subscribe = scene.ask('SUBSCRIBE', lamp);
    scene.reply(subscribe, 200, granted);
    events.forEach((event, index) => scene.askBack('NOTIFY', notice(1 + index, event)));
    scene.dispatcher.endSubscriptions(one.elementId);
    const repeated = scene.wait(600);
    expect(deactivated(repeated)).toEqual(events.length > 0 ? events : ['dialog']);
    expect(first(repeated)).toMatchObject({ to: phone, message: { fromTag: 'ben', toTag: 'anna' } });
    scene.reply(subscribe, 200, granted);
    expect(scene.askBack('NOTIFY', notice(9)).message.status).toBe(481);
    expect(scene.records).toEqual([]);
  },
);

test('affinity does not bring a subscriber back to a server that has only subscriptions left', () => {
  const scene = new Scene({ affinity: 'callee' });
  scene.servers = [one];
  scene.reply(scene.ask('SUBSCRIBE', lamp), 200, granted);
  scene.servers = [two];
  expect(scene.ask('SUBSCRIBE', { ...lamp, callId: 'again' }).to).toEqual(two);
});

test.each(['a NOTIFY', 'the end of its server'])(
  'a phone that has missed %s is told when it is back',
  (what) => {
    const active = new ConnectedScene();
    const from = { ...inside, transport: 'tcp' } as const;
    const flow = active.connect(outside);
    active.reply(active.ask('SUBSCRIBE', { ...lamp, from }, flow), 200, granted);
    active.disconnect(flow);
    if (what === 'a NOTIFY') active.askBack('NOTIFY', notice(1));
    else active.dispatcher.endSubscriptions(one.elementId);
    const scene = active.successor();
    scene.wait(600_000);
    scene.reply(scene.ask('REGISTER', { from, callId: 'r' }, scene.connect(outside)), 200);
    expect(deactivated(scene.sent)).toEqual(['dialog']);
  },
);

test.each([
  ['the 200', 'Route: <sip:10.0.0.100;lr>, <sip:10.0.0.1;lr>\n'],
  ['the NOTIFY', 'Route: <sip:10.0.0.100;lr>\n'],
])(
  'after an early NOTIFY without the route of its proxy, a refresh by the routes of %s passes that',
  (_by, headers) => {
    const scene = new Scene();
    const subscribe = scene.ask('SUBSCRIBE', lamp);
    scene.askBack('NOTIFY', notice(1, 'dialog', 'Record-Route: <sip:10.0.0.100;lr;leg=1>\n'));
    scene.reply(subscribe, 200, { headers: `${granted.headers}Record-Route: <sip:10.0.0.1;lr>\n` });
    scene.wait(7_000_000);
    const { message } = scene.ask('SUBSCRIBE', { toTag: 'ben', number: 2, headers });
    expect(linesOf(scene.sent)).toEqual(['SUBSCRIBE to 10.0.0.1:5060']);
    expect(headerOf(message, 'Route')).toBe('<sip:10.0.0.1;lr>');
  },
);

test.each([
  ['NOTIFY', 481, 0],
  ['NOTIFY', 489, 0],
  ['NOTIFY', 500, 1],
  ['SUBSCRIBE', 481, 0],
  ['SUBSCRIBE', 407, 1],
])(
  'a %s that gets %i leaves %i subscriptions (RFC 6665 sections 4.1.2.2 and 4.2.2)',
  (method, status, left) => {
    const scene = new Scene();
    scene.reply(scene.ask('SUBSCRIBE', lamp), 200, granted);
    const refresh = { ...lamp, toTag: 'ben', number: 2 };
    scene.reply(method === 'NOTIFY' ? scene.askBack(method, notice(1)) : scene.ask(method, refresh), status);
    expect(scene.dispatcher.calls.counts.total('subscription')).toBe(left);
  },
);

test('a 481 ends only the subscription of its NOTIFY, also at a successor', () => {
  const scene = new ConnectedScene();
  scene.reply(scene.ask('SUBSCRIBE', lamp), 200, granted);
  const [ofDialog, ofPresence] = [
    scene.askBack('NOTIFY', notice(1)),
    scene.askBack('NOTIFY', notice(2, 'presence')),
  ];
  scene.reply(ofDialog, 481);
  scene.reply(ofDialog, 481); // UDP may deliver it twice
  const next = scene.successor();
  expect(next.dispatcher.calls.counts.total('subscription')).toBe(1);
  next.reply(ofPresence, 481);
  expect(next.dispatcher.calls.counts.total('subscription')).toBe(0);
});
