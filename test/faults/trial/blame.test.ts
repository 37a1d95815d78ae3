import { expect, test } from 'vitest';
import { armedShare, crowdedOut, unexcused } from './blame.ts';
import type { History, Party } from './blame.ts';
import type { Mishap, Proxied, TimedReport } from './events.ts';
import type { Fault, LineFaultKind, ProcessFaultKind } from './schedule.ts';

const client = { name: 'client-1', host: 1 };
const [near, far] = [
  { name: 'files-1', host: 1 },
  { name: 'files-2', host: 2 },
];
const times = { atMs: 0, durationMs: 0 };
const server = (kind: ProcessFaultKind, member: string): Fault => ({ ...times, on: 'server', kind, member });
const line = (kind: LineFaultKind, host: number): Fault => ({ ...times, on: 'line', kind, host });
const outage: Fault = { ...times, on: 'all registrars', kind: 'kill' };
const now = { sinceMs: 20_000, atMs: 20_000 };
const left = (elementId: number, reason = 'silent'): TimedReport => ({
  event: 'left',
  elementId,
  reason,
  ...now,
});
const mishap = (more: Partial<Mishap>): TimedReport => ({
  event: 'mishap',
  episode: 'reads 1',
  kind: 'lost',
  pool: 'files',
  text: 'read()',
  ...now,
  ...more,
});

/** Faults last from 10 s to 15 s. The element 3 has ended. */
function complaints(
  report: TimedReport,
  faults: readonly Fault[] = [],
  ...others: [Party, TimedReport][]
): readonly string[] {
  const history: History = {
    transport: 'tls',
    faults: faults.map((fault) => ({ fault, fromMs: 10_000, toMs: 15_000 })),
    reports: [...others.map(([by, other]) => ({ by, report: other })), { by: client, report }],
    elements: new Map([
      [1, { server: near, toMs: Infinity }],
      [2, { server: far, toMs: Infinity }],
      [3, { server: far, toMs: 1_000 }],
    ]),
  };
  return unexcused(history).map(({ text }) => text);
}

test.each<[string, TimedReport, Fault[]]>([
  ['it was stopped', left(2), [server('stop', 'files-2')]],
  ['it was drained', left(2, 'closed'), [server('drain', 'files-2')]],
  ['it has ended, however long ago', left(3), []],
  ['its line was cut', left(2), [line('cut', 2)]],
  ['the line of the client was cut', left(2), [line('cut-inward', 1)]],
])('a client may leave a server if %s', (_, report, faults) => {
  expect(complaints(report, faults)).toEqual([]);
});

test.each<[string, TimedReport, Fault[]]>([
  ['nothing has happened', left(2), []],
  ['another one was stopped', left(2), [server('stop', 'files-1')]],
  ['it is only slow', left(2), [server('slow', 'files-2')]],
  ['its line is only slow', left(2), [line('throttle', 2)]],
  ['no line is between them', left(1), [line('cut', 1)]],
  ['another line was cut', left(2), [line('cut', 3)]],
  ['the registrars are down', left(2), [outage]],
  [
    'the fault is long over',
    { ...left(2), sinceMs: 28_000, atMs: 28_000 } as TimedReport,
    [server('stop', 'files-2')],
  ],
  [
    'the fault comes later',
    { ...left(2), sinceMs: 9_000, atMs: 9_000 } as TimedReport,
    [server('stop', 'files-2')],
  ],
])('a server is healthy if %s', (_, report, faults) => {
  expect(complaints(report, faults)).toEqual([expect.stringContaining('client-1: left the healthy server')]);
});

test('a server without a processor may be left', () => {
  const starved: TimedReport = { event: 'starved', sinceMs: 14_000, atMs: 21_000 };
  expect(complaints(left(2), [], [far, starved])).toEqual([]);
  expect(complaints(left(2), [], [near, starved])).toHaveLength(1);
});

const onClient = (member: string): Fault => ({ ...times, on: 'client', kind: 'stop', member });
const crowd = (pool: string, atMs = 20_000): [Party, TimedReport] => [
  { name: 'client-2', host: 2 },
  { event: 'crowd', pool, atMs },
];

test.each<[boolean, string, number, Fault]>([
  [false, 'carts', 14_000, server('stop', 'carts-2')],
  [false, 'folders', 14_000, server('kill', 'files-2')],
  [true, 'carts', 20_000, onClient('client-1')],
  [true, 'carts', 20_000, line('cut', 1)],
  [false, 'carts', 20_000, line('cut', 3)],
  [false, 'carts', 14_000, line('throttle', 3)],
  [false, 'carts', 16_000, line('throttle', 3)],
  [false, 'carts', 16_000, server('stop', 'carts-2')],
  [false, 'carts', 14_000, server('drain', 'carts-2')],
  [false, 'carts', 14_000, server('restart', 'carts-2')],
  [false, 'carts', 14_000, server('stop', 'files-2')],
  [false, 'carts', 14_000, server('stop', 'payments-2')],
  [false, 'carts', 14_000, onClient('client-2')],
  [false, 'carts', 14_000, outage],
])('it is %s that %s may be silent from %i ms through %j', (isExcused, pool, sinceMs, fault) => {
  expect(complaints({ event: 'outage', pool, sinceMs, atMs: sinceMs + 6_000 }, [fault])).toEqual(
    isExcused ? [] : [`client-1: no answer from the healthy pool ${pool} for 6000 ms`],
  );
});

test('a silent pool needs two bad servers', () => {
  const silence: TimedReport = { event: 'outage', pool: 'carts', sinceMs: 14_000, atMs: 20_000 };
  expect(complaints(silence, [server('hang', 'carts-2'), line('cut', 3)])).toEqual([]);
  expect(complaints(silence, [server('hang', 'carts-2'), line('cut', 2)])).toHaveLength(1);
});

test('a server that throws excuses a few failed calls of its pool, while it does so', () => {
  const faults = [server('throw', 'carts-2')];
  const knock = { code: 'failed', pool: 'carts', episode: 'knock 1', sinceMs: 14_000 };
  const many = Array.from({ length: 10 }, (): [Party, TimedReport] => [client, mishap(knock)]);
  expect(complaints(mishap(knock), faults)).toEqual([]);
  expect(complaints(mishap(knock), faults, ...many)).toHaveLength(1);
  expect(complaints(mishap({ ...knock, pool: 'files' }), faults)).toHaveLength(1);
  expect(complaints(mishap({ ...knock, sinceMs: 16_000 }), faults)).toHaveLength(1);
});

test('neither a burst nor a starved stranger excuses a silent pool', () => {
  const silence: TimedReport = { event: 'outage', pool: 'carts', sinceMs: 14_000, atMs: 20_000 };
  const starved: TimedReport = { event: 'starved', sinceMs: 14_000, atMs: 19_000 };
  expect(complaints(silence, [], [far, starved], crowd('carts'))).toHaveLength(1);
  expect(complaints(silence, [], [client, starved])).toEqual([]);
});

test("only on SCTP does a burst excuse a silent pool, and only the client's own", () => {
  const problems = (transport: History['transport'], by: Party): number => {
    const report: TimedReport = { event: 'outage', pool: 'files', sinceMs: 14_000, atMs: 20_000 };
    const reports = [
      { by, report: crowd('files')[1] },
      { by: client, report },
    ];
    return unexcused({ transport, faults: [], reports, elements: new Map() }).length;
  };
  expect(problems('sctp-udp', client)).toBe(0);
  expect(problems('sctp-udp', { name: 'client-2', host: 2 })).toBe(1);
  expect(problems('tcp', client)).toBe(1);
});

test('the check for outages is armed for each client and pool that no fault touches', () => {
  const share = (fault: Fault): number =>
    armedShare({
      transport: 'tls',
      faults: [{ fault, fromMs: 0, toMs: 10_000 }],
      reports: [],
      elements: new Map(),
    });
  expect(share(outage)).toBe(1);
  expect(share(server('stop', 'carts-1'))).toBe(1);
  expect(share(onClient('client-1'))).toBe(1 / 2);
  expect(share(line('cut', 1))).toBe(1 / 2);
});

test.each<[boolean, Partial<Mishap>, Fault]>([
  [true, {}, server('slow', 'files-2')],
  [true, { code: 'overloaded' }, line('throttle', 3)],
  [true, {}, onClient('client-1')],
  [true, { pool: 'gateway' }, server('stop', 'carts-2')],
  [true, { pool: 'carts', isOrder: true }, server('stop', 'payments-2')],
  [false, { pool: 'carts' }, server('stop', 'payments-2')],
  [false, {}, server('stop', 'carts-2')],
  [false, {}, onClient('client-2')],
  [false, {}, outage],
  [false, { receivedItems: 0, text: "the call timed out in the server's queue" }, server('stop', 'files-2')],
  [false, { receivedItems: 0 }, server('stop', 'files-2')],
  [true, { receivedItems: 0, code: 'overloaded' }, server('stop', 'files-2')],
  [false, { receivedItems: 0, code: 'overloaded' }, outage],
  [false, { receivedItems: 1, code: 'overloaded' }, server('stop', 'files-2')],
  [false, { kind: 'wrong' }, server('stop', 'files-2')],
])('it is %s that a call with %j may time out through %j', (isExcused, more, fault) => {
  expect(complaints(mishap({ code: 'timeout', ...more }), [fault])).toHaveLength(isExcused ? 0 : 1);
});

test('a burst explains only what happens at its servers while it lasts, and that is counted', () => {
  const late = mishap({ code: 'timeout' });
  for (const report of [late, left(2, 'rejected')]) {
    expect(complaints(report, [], crowd('folders'))).toEqual([]);
    expect(complaints(report, [], crowd('carts'))).toHaveLength(1);
    expect(complaints(report, [], crowd('files', 18_000))).toHaveLength(1);
  }
  expect(complaints(left(2), [], crowd('files'))).toHaveLength(1);
  const reports = [crowd('files'), [client, late] as const].map(([by, report]) => ({ by, report }));
  const faults = [{ fault: server('stop', 'files-2'), fromMs: 10_000, toMs: 15_000 }];
  expect(crowdedOut({ transport: 'tls', faults: [], reports, elements: new Map() })).toBe(1);
  expect(crowdedOut({ transport: 'tls', faults, reports, elements: new Map() })).toBe(0);
});

test('only the documented errors are excused, and only by their causes', () => {
  const all = [server('kill', 'files-2'), line('reset', 2), outage];
  for (const kind of ['wrong', 'lost', 'stuck'] as const)
    expect(complaints(mishap({ kind }), all)).toEqual([`client-1: ${kind} in 'reads 1': read()`]);
  const upload = (uploadBytes: number): TimedReport => mishap({ code: 'upload-lost', uploadBytes });
  expect(complaints(upload(17_000_000), all)).toEqual([]);
  expect(complaints(upload(16_000_000), all)).toHaveLength(1);
  expect(complaints(upload(17_000_000), [outage])).toHaveLength(1);
  expect(complaints(mishap({ code: 'gave-up' }), all)).toEqual([]);
  expect(complaints(mishap({ code: 'gave-up' }), [server('kill', 'files-2')])).toHaveLength(1);
});

test('a command may exceed its time to leave only if a peer may be out of reach', () => {
  const haste: TimedReport = { event: 'left-in-haste', ...now };
  expect(complaints(haste, [line('cut', 1)])).toEqual([]);
  expect(complaints(haste, [server('restart', 'client-1')])).toEqual(['client-1: could not leave in order']);
});

const stopped: Fault = { ...times, on: 'client', kind: 'stop', member: 'client-1' };

test.each<[boolean, Proxied['method'], Proxied['outcome'], Party[], Fault[]]>([
  [true, 'GET', 'right', [far, near], []],
  [true, 'POST', 502, [far], [server('kill', 'files-2')]],
  [true, 'GET', 'reset', [far], [line('cut', 1)]],
  [true, 'POST', 504, [far], [server('slow', 'files-2')]],
  [true, 'POST', 503, [], [line('cut', 1)]],
  [true, 'POST', 408, [], [stopped]],
  [false, 'POST', 'right', [far, near], [server('kill', 'files-2'), stopped]],
  [false, 'POST', 503, [far], [server('kill', 'files-2')]],
  [false, 'GET', 'right', [], []],
  [false, 'GET', 'wrong', [far], [line('corrupt', 2), stopped]],
  [false, 'GET', 'stuck', [far], [line('cut', 2)]],
  [false, 'GET', 502, [far, near], [server('kill', 'files-2'), line('cut', 1)]],
  [false, 'GET', 500, [far], [server('kill', 'files-2')]],
  [false, 'GET', 503, [], [outage, server('kill', 'carts-2')]],
])(
  'through the proxy, it is %s that a %s may end as %s after reaching %j',
  (isExcused, method, outcome, reached, faults) => {
    const arrivals = reached.map((by): [Party, TimedReport] => [by, { event: 'arrived', id: 'a', atMs: 0 }]);
    const report = { event: 'proxied', id: 'a', method, outcome, ...now } as const;
    expect(complaints(report, faults, ...arrivals)).toHaveLength(isExcused ? 0 : 1);
  },
);

test('the gateway may hang up only on a client that stands still', () => {
  expect(complaints(mishap({ code: 'hung-up' }), [stopped])).toEqual([]);
  expect(complaints(mishap({ code: 'hung-up' }), [line('reset', 1), outage])).toHaveLength(1);
});
