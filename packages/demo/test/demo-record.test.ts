// The demo's record, fed with what its processes print.
import { idOf } from '@rserpool/live-page/cast';
import { sentenceOf } from '@rserpool/live-page/sentences';
import type { Verb } from '@rserpool/live-page/view';
import { activityText, totalName, totalValue } from '@rserpool/live-page/wording';
import { expect, test } from 'vitest';
import { tableText } from '../../cli/src/output/output.ts';
import { printDemoResult } from '../../cli/src/output/print-demo-result.ts';
import type { Component, Phase } from '../src/demo-component.ts';
import { doDeed } from '../src/demo-deed.ts';
import { DemoRecord } from '../src/demo-record.ts';
import { demoProblems } from '../src/demo-result.ts';
import { type DemoState, demoView } from '../src/demo-view.ts';

const phaseAfter: Record<Verb, Phase> = {
  start: 'works',
  kill: 'off',
  unplug: 'unplugged',
  hang: 'hangs',
  wake: 'works',
  drain: 'leaves',
};
const [tileWidth, tileHeight] = [108, 72];

/** A demo without processes, in which everything has started. */
class FakeDemo {
  nowMs = 0;
  readonly log: string[] = [];
  readonly record = new DemoRecord(
    (who, event) => this.log.push(sentenceOf({ who, event })),
    () => this.nowMs,
  );
  readonly components = ['R1', 'R2', 'A', 'B', 'Anna', 'Ben'].map((name) => {
    const component: Component & { phase: Phase } = {
      name,
      phase: 'works',
      act: (verb) => {
        component.phase = phaseAfter[verb];
        this.record.onChange(component, { type: verb });
      },
    };
    return component;
  });
  state: DemoState = {
    components: this.components,
    record: this.record,
    pool: { transport: 'auto' },
    phase: 'running',
  };

  constructor() {
    for (const component of this.components) this.record.onChange(component, undefined);
  }

  do(verb: Verb, who: string): string | undefined {
    return doDeed(this.state, { verb, who });
  }

  report(name: string, event: string, fields: object = {}): void {
    this.record.onReport({ name }, { event, ...fields });
  }

  register(server: string, registrar: string): void {
    this.report(registrar, 'registered', { elementId: idOf(server) });
  }

  /** Anna's ledger has these counts. @param server has sent the latest answer just now */
  ping(sent: number, answered: number, server?: string): void {
    const zeros = { resent: 0, duplicated: 0, unknown: 0, replyNumberGaps: 0, replyNumberRepeats: 0 };
    const counts = { ...zeros, sent, answered, lost: sent - answered };
    if (server === undefined) this.report('Anna', 'pings', counts);
    else this.report('Anna', 'answer', { ...counts, elementId: idOf(server), roundTripTimeMs: 1 });
  }

  /** Rows of one of Anna's tiles arrive. */
  paint(tile: number, server: string, startY: number, rows: number): void {
    const points = new Array<number>(rows * tileWidth).fill(1);
    this.report('Anna', 'part', { tile, elementId: idOf(server), startX: 0, startY, points });
  }

  get header(): Record<string, string> {
    const { totals } = demoView(this.state, undefined);
    return Object.fromEntries(totals.map((total) => [totalName(total, 'rfc'), totalValue(total)]));
  }

  get boxes(): Record<string, string> {
    const { components } = demoView(this.state, undefined);
    return Object.fromEntries(components.map(({ name, activity }) => [name, activityText(activity)]));
  }

  /** With single spaces, and the problems as its last lines. */
  get lastScreen(): readonly string[] {
    const { moves, totals } = this.record;
    const result = { ...this.record.result, visited: true, interrupted: false };
    const lines: string[] = [];
    const table = (head: readonly string[], rows: readonly (readonly string[])[]): void =>
      void lines.push(...tableText(head, rows).replaceAll(/ +/g, ' ').split('\n'));
    printDemoResult({ result, moves, totals }, { table, line: () => undefined });
    return [...lines, ...demoProblems(result)];
  }
}

test('pings wait while no server works, and the pause grows; one row and one figure follow', () => {
  const demo = new FakeDemo();
  demo.report('Anna', 'open', { elementId: idOf('A') });
  demo.ping(1, 1, 'A');
  demo.nowMs = 900; // the client notices the silence
  demo.report('Anna', 'disconnect');
  demo.nowMs = 40_000;
  demo.ping(401, 1);
  expect(demo.header).toMatchObject({
    answers: '1',
    'pings waiting': '400',
    lost: '0',
    'longest pause': '40000 ms',
  });

  demo.report('Anna', 'failover', {
    fromElementId: idOf('A'),
    toElementId: idOf('B'),
    reason: 'silent',
    durationMs: 16,
  });
  demo.nowMs = 40_005;
  demo.ping(401, 401, 'B');
  expect(demo.log.at(-1)).toBe("Server B continued Anna's pings in place of A, after a pause of 40005 ms");
  expect(demo.header).toMatchObject({
    answers: '401',
    'pings waiting': '0',
    'sessions moved': '1',
    'longest pause': '40005 ms',
  });
  expect(demo.lastScreen).toEqual([
    ...['client pings sent answered lost sent again duplicated', 'Anna 401 401 0 0 0', 'Ben 0 0 0 0 0'],
    ...['moved session from to pause', "Anna's pings A B 40005 ms"],
    ...['in total', 'pings answered 401', 'pings lost 0', 'pictures 0', 'points lost 0', 'sessions moved 1'],
    'longest pause, including painting 40005 ms',
  ]);
});

test('a part of a picture has the same measure of a pause, also if the same server continues it', () => {
  const demo = new FakeDemo();
  demo.report('Anna', 'picture-begun', { number: 1 });
  demo.report('Anna', 'tile', { tile: 4, elementId: idOf('A') });
  demo.paint(4, 'A', 0, 3);
  demo.nowMs = 900;
  demo.report('Anna', 'tile', { tile: 4 });
  demo.report('Anna', 'tile', { tile: 4, elementId: idOf('A') });
  demo.nowMs = 916;
  demo.paint(4, 'A', 3, 3);
  expect(demo.log).toEqual(["Server A continued part 5 of Anna's picture after a pause of 916 ms"]);
});

test('what a killed client was waiting for is lost at once, and the client keeps one row', () => {
  const demo = new FakeDemo();
  demo.report('Anna', 'picture-begun', { number: 1 });
  for (const tile of [0, 1, 2, 3, 4, 5]) demo.paint(tile, 'A', 0, 28);
  demo.paint(0, 'A', 25, 3); // again, as after a failover
  demo.ping(10, 7);
  demo.do('kill', 'Anna');
  expect(demo.log).toEqual([
    'Anna was killed (SIGKILL)',
    'Anna lost 3 pings that had no answer yet',
    'Anna lost picture 1 at 38 %, with 28512 points still to come',
  ]);
  expect(demo.header).toMatchObject({
    lost: '3',
    'pings waiting': '0',
    pictures: '0',
    'points lost': '28512',
  });

  demo.do('start', 'Anna');
  demo.ping(5, 5);
  demo.do('kill', 'Anna');
  expect(demo.lastScreen.filter((line) => /Anna|points/.test(line))).toEqual([
    'Anna 15 12 3 0 0',
    'points lost 28512',
    'Anna lost 3 of 15 pings',
    'the pictures lack 28512 points',
  ]);
});

test.each([
  ['picture-ended', tileHeight, "Anna's picture 1 is complete", '1', '0'],
  ['picture-ended', 28, "Anna's picture 1 ended with 28512 points missing", '0', '28512'],
  ['picture-cancelled', 28, 'Anna cancelled picture 1 at 38 %', '0', '0'],
  ['picture-cancelled', tileHeight, "Anna's picture 1 is complete", '1', '0'],
])('%s after %i rows: %s', (report, rows, sentence, pictures, lost) => {
  const demo = new FakeDemo();
  demo.report('Anna', 'picture-begun', { number: 1 });
  for (const tile of [0, 1, 2, 3, 4, 5]) demo.paint(tile, 'A', 0, rows);
  demo.report('Anna', report);
  demo.record.onChange({ name: 'Anna', phase: 'off' }, undefined);
  expect(demo.log).toEqual([sentence]);
  expect(demo.header).toMatchObject({ pictures, 'points lost': lost });
});

test('a session that fails is explained by a sentence, and only JSON has its code', () => {
  const demo = new FakeDemo();
  demo.report('Anna', 'failure', { code: 'unknown-pool' });
  demo.record.onChange({ name: 'Anna', phase: 'off' }, { type: 'exit', exitCode: 1, why: 'no such pool' });
  expect(demo.lastScreen.at(-1)).toBe('Anna ended with exit code 1: no such pool');
  expect(demo.lastScreen.join()).not.toContain('unknown-pool');
  expect(demo.record.result.users[0]?.error).toBe('unknown-pool');
});

test('only a working registrar watches a server', () => {
  const demo = new FakeDemo();
  demo.register('A', 'R1');
  demo.do('hang', 'R1');
  expect(demo.boxes['A']).toBe('0 sessions, no registrar');
  demo.do('wake', 'R1');
  expect(demo.boxes['A']).toBe('0 sessions, watched by R1');
  demo.do('kill', 'R1');
  demo.register('A', 'R1'); // its last line is read late
  demo.do('start', 'R1');
  expect(demo.boxes).toMatchObject({ A: '0 sessions, no registrar', R1: 'watches 0 servers' });
  demo.register('A', 'R1');
  expect(demo.boxes).toMatchObject({ A: '0 sessions, watched by R1', R1: 'watches 1 server' });
});

test('each takeover has its own row, and a new process of a server is none', () => {
  const demo = new FakeDemo();
  for (const afterMs of [100, 300]) {
    for (const server of ['A', 'B']) demo.register(server, 'R1');
    demo.do('kill', 'R1');
    demo.nowMs += afterMs;
    if (afterMs === 300) for (const verb of ['kill', 'start'] as const) demo.do(verb, 'B');
    for (const server of ['A', 'B']) demo.register(server, 'R2');
    demo.do('start', 'R1');
  }
  expect(demo.lastScreen.filter((line) => line.startsWith('R'))).toEqual([
    'R2 2 servers R1 100 ms',
    'R2 1 server R1 300 ms',
  ]);
});

test('a deed that is done already is no error, and an impossible one gets a sentence', () => {
  const demo = new FakeDemo();
  for (const verb of ['hang', 'wake', 'unplug', 'kill'] as const)
    expect([demo.do(verb, 'A'), demo.do(verb, 'A')]).toEqual([undefined, undefined]);
  expect(demo.log).toHaveLength(4);
  expect(demo.do('hang', 'A')).toBe('Server A cannot be made to hang, because it is off.');

  demo.state = { ...demo.state, pool: { transport: 'tcp' } };
  expect(demo.do('unplug', 'B')).toBe('Server B cannot be unplugged, because it does not use SCTP in UDP.');
  expect(demoView(demo.state, undefined).verbs).not.toContain('unplug');
  demo.state = { ...demo.state, phase: 'ending' };
  expect(demo.do('start', 'A')).toBe('The demo is ending.');
  expect(demoView(demo.state, undefined).components.flatMap(({ verbs }) => verbs)).toEqual([]);
});

test('the log says once that the clients wait, when the last server stops working', () => {
  const demo = new FakeDemo();
  demo.do('kill', 'A');
  demo.do('hang', 'B');
  demo.do('kill', 'B');
  expect(demo.log.slice(1)).toEqual([
    'Server B hangs',
    'Server B was the last working server, so the clients wait for one',
    'Server B was killed (SIGKILL)',
  ]);
});
