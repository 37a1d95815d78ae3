import { expect, test } from 'vitest';
import { type Mood, moodOf, type PoolEvent, type RemovalReason } from '../src/events.ts';
import { actionSentence, sentenceOf } from '../src/sentences.ts';
import { eventText } from '../src/view-json.ts';
import type { Activity, Total, Verb } from '../src/view.ts';
import { activityText, controlsText, titleOf, totalLabel, totalName, totalValue } from '../src/wording.ts';

// Each table is a record, so that a new kind does not compile without a row.

// The texts for JSON follow the name of the component.
const events: Record<
  PoolEvent['type'],
  [who: string, event: object, mood: Mood, text: string, json: string][]
> = {
  start: [
    ['Anna', {}, 'good', 'Anna started', 'started'],
    ['R1', { pid: 7 }, 'good', 'Registrar R1 started as process 7', 'started, process 7'],
  ],
  kill: [
    ['A', {}, 'bad', 'Server A was killed (SIGKILL)', 'killed (SIGKILL)'],
    [
      'A',
      { served: 'Anna' },
      'bad',
      'Server A was killed (SIGKILL) while serving Anna',
      'killed (SIGKILL), while it serves Anna',
    ],
    [
      'R1',
      { watched: ['A', 'B'] },
      'bad',
      'Registrar R1 was killed (SIGKILL) while watching A and B',
      'killed (SIGKILL), the home of A, B',
    ],
  ],
  unplug: [['A', {}, 'bad', 'Server A was unplugged from the network', 'lost its network']],
  hang: [['A', {}, 'bad', 'Server A hangs', 'hangs']],
  wake: [['A', {}, 'good', 'Server A works again', 'works again']],
  drain: [['A', {}, 'plain', 'Server A was drained, and shuts down gracefully', 'leaves (SIGTERM)']],
  exit: [
    ['A', { exitCode: null }, 'bad', 'Server A was killed by somebody else', 'was killed by somebody else'],
    [
      'A',
      { exitCode: 1, why: 'no memory' },
      'bad',
      'Server A ended with exit code 1: no memory',
      'ended with exit code 1: no memory',
    ],
  ],
  registered: [
    ['A', { home: undefined }, 'good', 'Server A joined the pool', 'joined the pool'],
    [
      'A',
      { pool: 'element', home: 'R1' },
      'good',
      'Server A joined element at registrar R1',
      'joined element at R1',
    ],
  ],
  removed: [['A', { pool: 'orders' }, 'plain', 'Server A is no longer in orders', 'is no longer in orders']],
  'new-home': [
    ['A', { home: 'R2' }, 'plain', 'Server A is now watched by R2', 'has its home at R2'],
    [
      'A',
      { home: undefined },
      'plain',
      'Server A is now watched by another registrar',
      'has its home at another registrar',
    ],
  ],
  adopted: [
    [
      'A',
      { home: 'R2', from: 'R1', afterMs: 5 },
      'good',
      'Server A is now watched by R2, 5 ms after R1 stopped',
      'has its home at R2, 5 ms after the end of R1',
    ],
  ],
  'no-registrar': [['A', {}, 'plain', 'Server A looks for a registrar', 'looks for a registrar']],
  'last-server': [
    [
      'A',
      {},
      'bad',
      'Server A was the last working server, so the clients wait for one',
      'was the last working server, so the clients wait for one',
    ],
  ],
  state: [
    ['A', { state: 'serving', reason: '' }, 'plain', 'Server A is serving', 'is serving'],
    [
      'A',
      { state: 'sick', reason: 'association-lost' },
      'bad',
      'Server A is sick: association-lost',
      'is sick: association-lost',
    ],
  ],
  silent: [['R12', {}, 'bad', 'Registrar R12 does not answer', 'does not answer']],
  answers: [
    ['R1', { isFirstTime: false }, 'good', 'Registrar R1 answers again', 'answers again'],
    [
      'R1',
      { isFirstTime: true },
      'good',
      'Registrar R1 answers for the first time',
      'answers for the first time',
    ],
  ],
  'peer-down': [['R2', { peer: 'R1' }, 'bad', 'Registrar R2 lost contact with R1', 'lost registrar R1']],
  takeover: [
    [
      'R2',
      { from: 'R1', elements: 1 },
      'good',
      'Registrar R2 took over 1 server from R1',
      'took over 1 element of R1',
    ],
    [
      'R2',
      { from: 'R1', elements: 2 },
      'good',
      'Registrar R2 took over 2 servers from R1',
      'took over 2 elements of R1',
    ],
  ],
  session: [['Ben', { element: 'A' }, 'good', 'Ben has a session with server A', 'has a session with A']],
  moved: [
    [
      'Ben',
      { from: 'A', to: 'B', tookMs: 16, pauseMs: 916 },
      'good',
      "Server B continued Ben's pings in place of A, after a pause of 916 ms",
      'moved from A to B within 916 ms',
    ],
  ],
  'part-moved': [
    [
      'Ben',
      { part: 5, from: 'A', to: 'E', pauseMs: 185 },
      'good',
      "Server E continued part 5 of Ben's picture in place of A, after a pause of 185 ms",
      'part 5: A → E, a pause of 185 ms',
    ],
  ],
  picture: [
    [
      'Ben',
      { number: 2, missingPoints: 0 },
      'plain',
      "Ben's picture 2 is complete",
      'picture 2 complete, 0 points missing',
    ],
    [
      'Ben',
      { number: 2, missingPoints: 1 },
      'bad',
      "Ben's picture 2 ended with 1 point missing",
      'picture 2 ended, 1 point missing',
    ],
  ],
  'picture-cancelled': [
    [
      'Ben',
      { number: 2, percent: 38 },
      'plain',
      'Ben cancelled picture 2 at 38 %',
      'cancelled picture 2 at 38 %',
    ],
  ],
  'picture-lost': [
    [
      'Ben',
      { number: 2, percent: 99, missingPoints: 1 },
      'bad',
      'Ben lost picture 2 at 99 %, with 1 point still to come',
      'lost picture 2 at 99 %, with 1 point still to come',
    ],
  ],
  'pings-lost': [
    [
      'Ben',
      { count: 3 },
      'bad',
      'Ben lost 3 pings that had no answer yet',
      'lost 3 pings that had no answer yet',
    ],
  ],
  joined: [
    [
      '::1',
      { elements: ['F', 'G'] },
      'good',
      'Machine ::1 joined the demo with F and G',
      'joined the demo with F and G',
    ],
  ],
  left: [
    [
      '::1',
      { elements: ['F', 'G'] },
      'plain',
      'Machine ::1 left the demo with F and G',
      'left the demo with F and G',
    ],
  ],
  lost: [
    [
      '::1',
      { elements: ['F', 'G'] },
      'bad',
      'Machine ::1 no longer answers, and is gone with F and G',
      'no longer answers, and is gone with F and G',
    ],
  ],
  link: [
    [
      'e1',
      { change: 'cut', hosts: ['r1', 'e2'] },
      'plain',
      'e1 is cut off from r1, e2',
      'is cut off from r1, e2',
    ],
    ['e1', { change: 'cut-one-way', hosts: ['r1'] }, 'plain', 'e1 cannot send to r1', 'cannot send to r1'],
    [
      'e1',
      { change: 'healed', hosts: ['r1'] },
      'plain',
      'e1 is connected again to r1',
      'is connected again to r1',
    ],
  ],
  remark: [
    [
      'e1',
      { mood: 'bad', text: 'has its home at 1234567' },
      'bad',
      'e1 has its home at 1234567',
      'has its home at 1234567',
    ],
  ],
};

test.each(Object.entries(events))('the sentences of the event %s', (type, rows) => {
  for (const [who, fields, mood, text, json] of rows) {
    const event = { type, ...fields } as PoolEvent;
    expect([moodOf(event), sentenceOf({ who, event }), eventText(event)]).toEqual([mood, text, json]);
  }
});

test.each([
  ['kill A', 'Server A was killed'],
  ['start A,start B,start R1,wake Anna', 'A, B and R1 were started; Anna was brought back'],
])('the action %s reads "%s"', (action, text) => {
  const deeds = action.split(',').map((deed) => deed.split(' ') as [Verb, string]);
  expect(actionSentence(deeds.map(([verb, who]) => ({ verb, who })))).toBe(text);
});

test('the legend offers unplugging only where it is possible', () => {
  expect(controlsText(['kill', 'unplug'])).toContain('unplug');
  expect(controlsText(['kill'])).not.toContain('unplug');
});

const removals: Record<RemovalReason, string> = {
  deregistered: 'it has said goodbye',
  expired: 'it has not renewed its registration',
  'keep-alive-unanswered': 'it does not answer its registrar',
  'association-lost': 'its registrar has lost the connection to it',
  'adoption-failed': 'its new registrar cannot reach it',
  reported: 'clients cannot reach it',
  denied: 'the access rules exclude it',
  'removed-by-home': 'its registrar has removed it',
  unlisted: 'its registrar does not list it',
  'unreachable-from-here': 'a registrar cannot reach it',
};

test.each(Object.entries(removals))('the removal %s is explained, and JSON has its code', (reason, text) => {
  const event = { type: 'removed', reason: reason as RemovalReason } as const;
  expect(sentenceOf({ who: 'A', event })).toBe(`Server A is no longer in the pool: ${text}`);
  expect(sentenceOf({ who: 'e1', title: '0xe1', event: { ...event, pool: 'orders' } })).toBe(
    `Server 0xe1 is no longer in orders: ${text}`,
  );
  expect(eventText(event)).toBe(`is no longer in the pool: ${reason}`);
});

const activities: Record<Activity['type'], [activity: object, text: string, json?: string][]> = {
  off: [[{}, 'off']],
  hangs: [[{}, 'hangs']],
  unplugged: [[{}, 'unplugged']],
  leaves: [[{}, 'leaves']],
  watches: [
    [{ watched: 2 }, 'watches 2 servers', 'home of 2'],
    [{ listed: 2, watched: 1 }, 'lists 2 servers, watches 1', 'knows 2, home of 1'],
    [{ address: '10.0.0.1:9901', watched: 1 }, '10.0.0.1:9901, watches 1 server', '10.0.0.1:9901, home of 1'],
  ],
  asked: [[{ address: '10.0.0.1:9901' }, '10.0.0.1:9901 has not answered yet']],
  silent: [[{ address: '10.0.0.1:9901' }, '10.0.0.1:9901 does not answer']],
  serves: [
    [{ sessions: 1, home: 'R1' }, '1 session, watched by R1', '1 session, home R1'],
    [{ sessions: 0, home: undefined }, '0 sessions, no registrar'],
  ],
  deregistered: [[{}, 'has left the pool']],
  searches: [[{}, 'looks for a server', 'looks for an element']],
  uses: [
    [{ sessions: 1 }, '1 session'],
    [{ sessions: 7, pinged: 'A' }, '7 sessions, pings A'],
  ],
  status: [[{ text: 'looks for an element' }, 'looks for an element']],
};

test.each(Object.entries(activities))('the texts of the activity %s', (type, rows) => {
  for (const [fields, text, json = text] of rows) {
    const activity = { type, ...fields } as Activity;
    expect([activityText(activity), activityText(activity, 'rfc')]).toEqual([text, json]);
  }
});

test.each([
  [{ kind: 'registrar', name: 'R1' }, 'Registrar R1', 'Registrar 1'],
  [{ kind: 'element', name: 'A' }, 'Server A', 'Element A'],
  [{ kind: 'user', name: 'Anna' }, 'Anna', 'Anna'],
  [{ kind: 'registrar', name: 'R1', title: 'R1 0x000000a1' }, 'R1 0x000000a1', 'R1 0x000000a1'],
] as const)('%j is called %s', (component, title, json) => {
  expect([titleOf(component), titleOf(component, 'rfc')]).toEqual([title, json]);
});

test.each<[total: Total, onPage: string, name: string, json: string]>([
  [{ of: 'registrars', count: 1, working: 1 }, '1 of 1 registrar', 'registrars', 'registrars'],
  [{ of: 'registrars', count: 2, working: 1 }, '1 of 2 registrars', 'registrars', 'registrars'],
  [{ of: 'pools', count: 1 }, '1 pool', 'pools', 'pools'],
  [{ of: 'pools', count: 11 }, '11 pools', 'pools', 'pools'],
  [{ of: 'servers', count: 0 }, '0 servers', 'servers', 'elements'],
  [{ of: 'servers', count: 1 }, '1 server', 'servers', 'elements'],
  [{ of: 'clients', count: 1 }, '1 client', 'clients', 'users'],
  [{ of: 'sick', count: 1 }, '1 sick', 'sick', 'sick'],
  [
    { of: 'first-expiry', text: '2030' },
    '2030 first certificate expiry',
    'first certificate expiry',
    'first certificate expiry',
  ],
  [{ of: 'answered-pings', count: 1 }, '1 ping answered', 'pings answered', 'answers'],
  [{ of: 'lost-pings', count: 1 }, '1 ping lost', 'pings lost', 'lost'],
  [{ of: 'pictures', count: 1 }, '1 picture', 'pictures', 'pictures'],
  [{ of: 'lost-points', count: 1 }, '1 point lost', 'points lost', 'points lost'],
  [{ of: 'moved-sessions', count: 1 }, '1 session moved', 'sessions moved', 'sessions moved'],
  [
    { of: 'longest-pause', durationMs: 1 },
    '1 ms longest pause, including painting',
    'longest pause, including painting',
    'longest pause',
  ],
])('the total %j reads "%s"', (total, onPage, name, json) => {
  expect(`${totalValue(total)} ${totalLabel(total)}`).toBe(onPage);
  expect([totalName(total), totalName(total, 'rfc')]).toEqual([name, json]);
});
