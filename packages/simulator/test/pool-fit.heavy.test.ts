import { RandomStream } from '@rserpool/virtual-network';
import { expect, test } from 'vitest';
import { openWorkload, type Scenario, studyOf } from '../src/index.ts';
import { assumptionsOf } from '../src/workload/assumptions.ts';
import { scratchFolder } from './workload-file.ts';

const { fileOf } = scratchFolder();

/** Chooses one of four servers, given their open requests. */
type Route = (open: readonly number[], random: RandomStream, turn: number) => number;

const roundRobin: Route = (_open, _random, turn) => turn % 4;
const weighted: Route = (_open, _random, turn) => [0, 1, 2, 0, 1, 3][turn % 6] ?? 0;
const atRandom: Route = (_open, random) => random.nextUint32() % 4;
const leastConnections: Route = (open) => open.indexOf(Math.min(...open));
const twoChoices: Route = (open, random) => {
  const [one, other] = [random.nextUint32() % 4, random.nextUint32() % 4];
  return (open[one] ?? 0) <= (open[other] ?? 0) ? one : other;
};

/** Each has two servers, which take turns. */
function twoServices(shareOfFirst: number): Route {
  let [first, second] = [0, 0];
  return (_open, random) => (random.nextBetween(0, 1) < shareOfFirst ? first++ % 2 : 2 + (second++ % 2));
}

/** An nginx log of servers with one worker. A request takes 20 ms at the first two, and `slowMs` at the others. */
function logOf(route: Route, slowMs: number, gapMs: number, connectMs = 0): string {
  const random = new RandomStream(1);
  let endsMs: number[][] = [[], [], [], []];
  let nowMs = 0;
  const seconds = (ms: number): string => (ms / 1_000).toFixed(3);
  return Array.from({ length: 2_000 }, (_, turn) => {
    nowMs += random.nextExponential(gapMs);
    endsMs = endsMs.map((ends) => ends.filter((ms) => ms > nowMs));
    const server = route(
      endsMs.map(({ length }) => length),
      random,
      turn,
    );
    const endMs = (endsMs[server]?.at(-1) ?? nowMs) + random.nextExponential(server < 2 ? 20 : slowMs);
    endsMs[server]?.push(endMs);
    return `${seconds(1.78e12 + endMs)} 200 s${server}:80 ${seconds(connectMs)} ${seconds(connectMs + endMs - nowMs)}`;
  }).join('\n');
}

function warningsOf(log: string, changes: Partial<Scenario> = {}): readonly string[] {
  const format = '$msec $status $upstream_addr $upstream_connect_time $upstream_response_time';
  const workload = openWorkload(fileOf(log), [], format);
  return assumptionsOf(studyOf('study', { scenario: { workload, concurrency: 'workers:1', ...changes } }))
    .warnings;
}

test.each<[string, Route, number, number]>([
  ['round robin', roundRobin, 20, 6],
  ['round robin with very slow servers', roundRobin, 100, 40],
  ['weighted round robin', weighted, 40, 10],
  ['random choices', atRandom, 20, 7],
  ['random choices with slow servers', atRandom, 40, 15],
  ['least connections', leastConnections, 20, 7],
  ['least connections with very slow servers', leastConnections, 80, 10],
  ['the better of two with very slow servers', twoChoices, 80, 15],
])('a log of one pool gets no warning: %s', (_, route, slowMs, gapMs) => {
  expect(warningsOf(logOf(route, slowMs, gapMs))).toEqual([]);
});

test('a study of other servers is no misfit', () => {
  const changes: Partial<Scenario> = {
    speeds: [0.5],
    concurrency: 'shared',
    recordedConcurrency: 'workers:1',
  };
  expect(warningsOf(logOf(roundRobin, 20, 10), changes)).toEqual([]);
});

test.each([
  [0.7, 160, 50, "times as long at 's2:80', 's3:80'"],
  [0.5, 100, 50, "times as long at 's2:80', 's3:80'"],
  [0.75, 45, 14, "Fewer requests went to 's2:80', 's3:80'"],
  [0.75, 20, 9, "Fewer requests went to 's2:80', 's3:80'"],
])('two unnamed services get a warning: a share of %f, and %i ms', (share, slowMs, gapMs, text) => {
  expect(warningsOf(logOf(twoServices(share), slowMs, gapMs))).toEqual([expect.stringContaining(text)]);
});

test('recordedSpeeds says that unequal servers are one pool', () => {
  expect(warningsOf(logOf(atRandom, 100, 50), { recordedSpeeds: [5, 5, 1, 1] })).toEqual([]);
});

test('time that was not spent at servers gets a warning with both means', () => {
  expect(warningsOf(logOf(roundRobin, 20, 50, 105))).toEqual([
    expect.stringMatching(/its mean is 0\.12\d s, but the usual policies give 0\.0[12]\d+ s/),
  ]);
});
