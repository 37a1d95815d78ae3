import { describe, expect, test } from 'vitest';
import type { ProtocolParameters } from '../../sctp/src/port/protocol-parameters.ts';
import type { TestEnd } from '../../sctp/test/support/test-end.ts';
import { SctpBench } from '../../sctp/test/support/sctp-bench.ts';
import { transportTiming } from '../src/limits.ts';
import { ownStackParametersOf } from '../src/sctp-udp/sctp-parameters.ts';

const timings = { default: {}, short: { heartbeatIntervalMs: 500, heartbeatTimeoutMs: 2_000 } };
/** Outages begin at every phase of the heartbeats. */
const phasesMs = Array.from({ length: 12 }, (_, index) => 450 * index);

interface Options {
  readonly homes: number;
  readonly side?: 'endA' | 'endZ';
  readonly phaseMs?: number;
  readonly timing?: object;
  readonly changes?: object;
}

interface World {
  readonly bench: SctpBench;
  readonly end: TestEnd;
  readonly peer: TestEnd;
}

/** An association over this many networks, whose paths have all been measured. */
function connected({ homes, side = 'endA', phaseMs = 0, timing = {}, changes = {} }: Options): World {
  const bench = new SctpBench(1);
  const parameters: Partial<ProtocolParameters> = {
    ...ownStackParametersOf(transportTiming(timing)),
    ...changes,
  };
  const options = { homes, isAttached: true, parameters };
  const pair = bench.pair(options, options);
  bench.clock.run(30_000 + phaseMs);
  return { bench, end: pair[side], peer: pair[side === 'endA' ? 'endZ' : 'endA'] };
}

const activities: Record<string, (world: World, durationMs: number) => unknown> = {
  idle: () => undefined,
  'sending once': ({ end }) => end.send('x'),
  'sending all the time': ({ end, bench }, durationMs) => {
    for (let sentMs = 0; sentMs < durationMs && end.downAtMs === undefined; sentMs += 100) {
      end.send(2_000);
      bench.clock.run(100);
    }
  },
  closing: ({ end }) => end.association.close(),
  'closing with data': ({ end }) => {
    end.send('x');
    end.association.close();
  },
};

/** The times from an outage of all networks to the end of the association. */
function timesToGiveUpMs(activity: string, options: Options): number[] {
  return phasesMs.map((phaseMs) => {
    const world = connected({ ...options, phaseMs });
    const startMs = world.bench.clock.nowMs;
    world.bench.drop(() => true);
    activities[activity]?.(world, 20_000);
    world.bench.clock.run(20_000);
    expect(world.end.events.at(-1)).toBe('down lost');
    return Number(world.end.downAtMs) - startMs;
  });
}

describe.each(['endA', 'endZ'] as const)('%s gives up a silent peer', (side) => {
  test.each(Object.keys(activities))('over one network as by the count, when %s', (activity) => {
    expect(timesToGiveUpMs(activity, { homes: 1, side })).toEqual(
      timesToGiveUpMs(activity, { homes: 1, side, changes: { giveUpBy: 'count' } }),
    );
  });

  test.each([
    ['sending once', 3_000, 5_000],
    ['sending all the time', 3_000, 5_000],
    ['closing with data', 3_000, 5_000],
    ['idle', 6_000, 11_000],
  ])('over one network with the default timing, when %s, after %i to %i ms', (activity, leastMs, mostMs) => {
    const timesMs = timesToGiveUpMs(activity, { homes: 1, side });
    expect(Math.min(...timesMs)).toBeGreaterThanOrEqual(leastMs);
    expect(Math.max(...timesMs)).toBeLessThanOrEqual(mostMs);
  });

  describe.each([2, 3])('over %i networks', (homes) => {
    test.each([
      ['default', 'idle', 6_000, 11_000],
      ['default', 'sending once', 4_400, 4_800],
      ['default', 'sending all the time', 4_400, 4_800],
      ['default', 'closing', 4_400, 4_400],
      ['default', 'closing with data', 4_400, 4_800],
      ['short', 'idle', 1_250, 3_000],
      ['short', 'sending once', 850, 1_500],
      ['short', 'closing', 850, 850],
    ] as const)('with the %s timing, when %s, after %i to %i ms', (timing, activity, leastMs, mostMs) => {
      for (const multipath of ['off', 'lia']) {
        const options = { homes, side, timing: timings[timing], changes: { multipath } };
        const timesMs = timesToGiveUpMs(activity, options);
        expect(Math.min(...timesMs)).toBeGreaterThanOrEqual(leastMs - 2); // a packet may be on its way
        expect(Math.max(...timesMs)).toBeLessThanOrEqual(mostMs);
      }
    });
  });
});

describe.each([1, 2, 3])('an outage of %i networks is survived if any one returns', (homes) => {
  test.each([
    ['idle', 4_900],
    ['sending once', 3_300],
    ['sending all the time', 3_300],
    ['closing', 3_300],
  ])('when %s, after %i ms', (activity, longestMs) => {
    // Alone, a path counts a HEARTBEAT that is under way as well as the data.
    const outageMs = homes === 1 && activity.startsWith('sending') ? 2_300 : longestMs;
    for (const phaseMs of phasesMs)
      for (let returning = 1; returning <= homes; returning += 1) {
        const world = connected({ homes, phaseMs });
        const { bench, end } = world;
        const repairAtMs = bench.clock.nowMs + outageMs;
        const repair = bench.drop(() => true);
        bench.lose(new RegExp(`> .[^${returning} ] `), Infinity);
        activities[activity]?.(world, outageMs);
        bench.clock.run(repairAtMs - bench.clock.nowMs);
        repair();
        bench.clock.run(30_000);
        expect(end.events.filter((event) => event.startsWith('down'))).toEqual(
          activity === 'closing' ? ['down closed'] : [],
        );
        expect(end.association.unacknowledged.messages).toBe(0);
      }
  });
});

test('a network that failed earlier does not use up the time of the other', () => {
  for (let laterMs = 0; laterMs < 12_000; laterMs += 500) {
    const { bench, end } = connected({ homes: 2 });
    bench.lose(/> .1 /, Infinity);
    bench.clock.run(laterMs);
    const startMs = bench.clock.nowMs;
    bench.drop(() => true);
    end.send('x');
    bench.clock.run(20_000);
    expect(Number(end.downAtMs) - startMs).toBeGreaterThanOrEqual(4_400);
  }
});

test('a peer that is heard but never answers is given up', () => {
  const { bench, end, peer } = connected({ homes: 2 });
  peer.association.setParameters({ associationMaxRetransmissions: 1_000 });
  bench.lose(/^A/, Infinity);
  end.send('x');
  peer.send('y');
  bench.clock.run(6_500);
  expect([end.messages, end.events.at(-1)]).toEqual([['y'], 'down lost']);
});

test("without 'giveUpBy', the timeouts of all paths add up as in RFC 9260", () => {
  const timesMs = timesToGiveUpMs('sending once', { homes: 2, changes: { giveUpBy: undefined } });
  expect(Math.max(...timesMs)).toBeLessThan(3_000);
});
