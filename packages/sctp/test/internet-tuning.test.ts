import { describe, expect, test } from 'vitest';
import { CongestionWindow } from '../src/association/congestion-window.ts';
import { RetransmissionTimeout } from '../src/association/retransmission-timeout.ts';
import { WindowReduction } from '../src/association/window-reduction.ts';
import { changedParameters, defaultProtocolParameters } from '../src/port/protocol-parameters.ts';
import { SctpBench } from './support/sctp-bench.ts';

const parameters = changedParameters(defaultProtocolParameters, {
  tuning: 'internet',
  rtoMinMs: 200,
  rtoMaxMs: 1_000,
  sackDelayMs: 50,
  associationMaxRetransmissions: 5,
});
const full = 1_460;
const neverReduced = 0xffff_ffff;

test('an unknown tuning is rejected', () => {
  expect(() => changedParameters(parameters, { tuning: 'fast' as 'internet' })).toThrow(
    "tuning: expected 'rfc9260' or 'internet', got fast",
  );
});

describe('the timeout', () => {
  test.each([
    ['a short path keeps RTO.Min', 20, [], 200],
    ['a steady path leaves time for a delayed SACK chunk', 300, [], 354],
    ['a long path exceeds RTO.Max', 1_200, [], 1_254],
    ['a process that was stopped is bounded', 20, [120_000], 5_000],
    ['that process is within RTO.Max after the next measurement', 20, [120_000, 20], 1_000],
  ])('of %s', (_, steadyMs, latestMs, expectedMs) => {
    const timeout = new RetransmissionTimeout(parameters);
    for (const ms of [...Array<number>(50).fill(steadyMs), ...latestMs]) timeout.measured(ms, parameters);
    expect(timeout.timeoutMs).toBe(expectedMs);
  });

  test.each([
    [20, 4_400],
    [1_200, 7_400],
  ])('finds a dead peer at a round trip of %i ms after %i ms', (roundTripMs, expectedMs) => {
    const bench = new SctpBench(roundTripMs / 2);
    const end = bench.connect(bench.endpoint('A', { parameters }), bench.endpoint('Z'));
    end.send('measures');
    bench.clock.run(5_000);
    const startMs = bench.clock.nowMs;
    bench.drop(() => true);
    end.send('x');
    bench.clock.run(20_000);
    expect(end.downAtMs).toBe(startMs + expectedMs);
  });
});

describe('the window', () => {
  function windowOf160Packets(): CongestionWindow {
    const window = new CongestionWindow(full, false, 'internet');
    window.beginWithNewData();
    for (let round = 0; round < 4; round += 1)
      window.acknowledged(window.windowBytes, window.windowBytes, false);
    return window;
  }

  test('starts with ten packets, doubles in each round trip, and halves in ten idle seconds', () => {
    const window = windowOf160Packets();
    window.idle(9_999, 200);
    expect(window.windowBytes).toBe(160 * full);
    window.idle(10_000, 200);
    expect(window.windowBytes).toBe(80 * full);
    window.idle(600_000, 200);
    expect(window.windowBytes).toBe(10 * full);
  });

  test('is back after K = 5.8 s of full use (RFC 9438), and then stays while it is not used', () => {
    const window = windowOf160Packets();
    window.lossReported();
    window.acknowledged(full, 160 * full, false);
    for (let round = 0; round < 10; round += 1) window.followCurve(window.windowBytes, 585);
    window.allAcknowledged();
    window.followCurve(window.windowBytes, 10_000);
    expect(window.windowBytes).toBe(160 * full);
  });

  test('is restored only when every transmission has arrived', () => {
    const window = windowOf160Packets();
    const reduction = new WindowReduction(window);
    for (const tsn of [1, 2, 2]) reduction.lost(tsn);
    window.timedOut();
    for (const tsn of [1, 1, 2, 3]) reduction.arrived(tsn);
    expect(window.windowBytes).toBe(full);
    reduction.arrived(2);
    expect([window.windowBytes, window.slowStartThresholdBytes]).toEqual([160 * full, neverReduced]);
  });
});

test('once a path has reordered, a late chunk is awaited, and a lost one is still repaired without a timeout', () => {
  const bench = new SctpBench(50);
  const end = bench.connect(bench.endpoint('A', { parameters }), bench.endpoint('Z'));
  const sendEight = (): unknown[] => {
    for (let count = 0; count < 8; count += 1) end.send(1_400);
    bench.clock.run(1_000);
    const { counters, paths } = end.association.status();
    const isReduced = paths[0]?.slowStartThresholdBytes !== neverReduced;
    return [counters.dataChunksRetransmitted, counters.retransmissionTimeouts, isReduced];
  };
  bench.hold(/DATA 0$/, 20);
  expect(sendEight()).toEqual([1, 0, false]);
  bench.hold(/DATA 8$/, 20);
  expect(sendEight()).toEqual([1, 0, false]);
  bench.lose(/DATA 16$/, 1);
  expect(sendEight()).toEqual([2, 0, true]);
});

test('data that arrives behind a lost chunk is progress for its sender', () => {
  const bench = new SctpBench(50);
  const end = bench.connect(bench.endpoint('A', { parameters }), bench.endpoint('Z'));
  bench.clock.run(1_000);
  const directions: string[] = [];
  Object.assign(end, { onProgress: (direction: string) => directions.push(direction) });
  bench.lose(/DATA 0$/, 1);
  for (let count = 0; count < 3; count += 1) end.send(1_400);
  bench.clock.run(150);
  expect(directions).toEqual(['out', 'out']);
});
