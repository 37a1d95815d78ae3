import { expect, test } from 'vitest';
import { type Mood, moodOf, type PoolEvent, type RemovalReason } from '../src/events.ts';
import type { Activity, Total } from '../src/view.ts';
import { activityText, sentenceOf, titleOf, totalLabel, totalName, totalValue } from '../src/wording.ts';

// Each table is a record, so that a new kind does not compile without a row. A row has a text for JSON only if that differs.

const events: Record<PoolEvent['type'], [event: object, mood: Mood, text: string, json?: string][]> = {
  start: [
    [{}, 'good', 'started'],
    [{ pid: 7 }, 'good', 'started, process 7'],
  ],
  kill: [
    [{}, 'bad', 'killed (SIGKILL)'],
    [{ why: 'while it serves Anna' }, 'bad', 'killed (SIGKILL), while it serves Anna'],
    [
      { watched: ['A', 'B'] },
      'bad',
      'killed (SIGKILL), while it watches A, B',
      'killed (SIGKILL), the home of A, B',
    ],
  ],
  unplug: [[{}, 'bad', 'lost its network']],
  hang: [[{}, 'bad', 'hangs']],
  wake: [[{}, 'good', 'works again']],
  drain: [[{}, 'plain', 'leaves (SIGTERM)']],
  exit: [
    [{ exitCode: null }, 'bad', 'was killed by somebody else'],
    [{ exitCode: 1, why: 'no memory' }, 'bad', 'ended with exit code 1: no memory'],
  ],
  registered: [
    [{ home: undefined }, 'good', 'joined the pool'],
    [{ pool: 'element', home: 'R1' }, 'good', 'joined element at R1'],
  ],
  removed: [[{ pool: 'orders' }, 'plain', 'is no longer in orders']],
  'new-home': [
    [{ home: 'R2' }, 'plain', 'is now watched by R2', 'has its home at R2'],
    [
      { home: undefined },
      'plain',
      'is now watched by another registrar',
      'has its home at another registrar',
    ],
  ],
  adopted: [
    [
      { home: 'R2', from: 'R1', afterMs: 5 },
      'good',
      'is now watched by R2, 5 ms after the end of R1',
      'has its home at R2, 5 ms after the end of R1',
    ],
  ],
  'no-registrar': [[{}, 'plain', 'looks for a registrar']],
  state: [
    [{ state: 'serving', reason: '' }, 'plain', 'is serving'],
    [{ state: 'sick', reason: 'association-lost' }, 'bad', 'is sick: association-lost'],
  ],
  silent: [[{}, 'bad', 'does not answer']],
  answers: [[{}, 'good', 'answers again']],
  'peer-down': [[{ peer: 'R1' }, 'bad', 'lost registrar R1']],
  takeover: [
    [{ from: 'R1', elements: 1 }, 'good', 'took over 1 server of R1', 'took over 1 element of R1'],
    [{ from: 'R1', elements: 2 }, 'good', 'took over 2 servers of R1', 'took over 2 elements of R1'],
  ],
  session: [[{ element: 'A' }, 'good', 'has a session with A']],
  moved: [[{ from: 'A', to: 'B', tookMs: 11.6 }, 'good', 'moved from A to B within 12 ms']],
  'part-moved': [
    [{ part: 5, from: 'A', to: 'E', pauseMs: 300.2 }, 'good', 'part 5: A → E, a pause of 300 ms'],
  ],
  picture: [
    [{ number: 2, missingPoints: 0 }, 'plain', 'picture 2 complete, 0 points missing'],
    [{ number: 2, missingPoints: 1 }, 'bad', 'picture 2 complete, 1 point missing'],
  ],
  joined: [[{ elements: ['F', 'G'] }, 'good', 'joined the demo with F and G']],
  left: [[{ elements: ['F', 'G'] }, 'plain', 'left the demo with F and G']],
  lost: [[{ elements: ['F', 'G'] }, 'bad', 'no longer answers, and is gone with F and G']],
  link: [
    [{ change: 'cut', hosts: ['r1', 'e2'] }, 'plain', 'is cut off from r1, e2'],
    [{ change: 'cut-one-way', hosts: ['r1'] }, 'plain', 'cannot send to r1'],
    [{ change: 'healed', hosts: ['r1'] }, 'plain', 'is connected again to r1'],
  ],
  remark: [[{ mood: 'bad', text: 'has its home at 1234567' }, 'bad', 'has its home at 1234567']],
};

test.each(Object.entries(events))('the sentences of the event %s', (type, rows) => {
  for (const [fields, mood, text, json = text] of rows) {
    const event = { type, ...fields } as PoolEvent;
    expect([moodOf(event), sentenceOf(event), sentenceOf(event, 'rfc')]).toEqual([mood, text, json]);
  }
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
  expect(sentenceOf(event)).toBe(`is no longer in the pool: ${text}`);
  expect(sentenceOf({ ...event, pool: 'orders' })).toBe(`is no longer in orders: ${text}`);
  expect(sentenceOf(event, 'rfc')).toBe(`is no longer in the pool: ${reason}`);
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
