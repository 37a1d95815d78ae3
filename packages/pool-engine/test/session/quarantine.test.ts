import { expect, test } from 'vitest';
import { VirtualClock, VirtualHost } from '@rserpool/virtual-network';
import { poolHandle } from '@rserpool/wire';
import type { Ranking, SelectedElement } from '../../src/index.ts';
import { Quarantine } from '../../src/internal.ts';
import type { LossCounts } from '../../src/internal.ts';

/** Work in a pool whose registrar lists these servers, and whose client has them in its cache. */
function workIn(servers: number[], from?: LossCounts) {
  const clock = new VirtualClock(1);
  const host = new VirtualHost(clock, 'client');
  const pool = { listed: servers, cached: servers, failed: new Set<number>(), lookups: 0, answerMs: 1 };
  const selector = {
    rankingOf: () => ({ known: new Set(pool.cached), avoided: pool.failed }) as unknown as Ranking,
    listAll(_: unknown, onResult: (elements: SelectedElement[]) => void) {
      pool.lookups++;
      return host.setTimer(pool.answerMs, () => {
        pool.cached = pool.listed;
        onResult(pool.listed.map((elementId) => ({ elementId }) as SelectedElement));
      });
    },
  };
  const options = { host, selector, poolHandle: poolHandle('Pool'), maxDeliveryAttempts: 5 };
  const quarantine = new Quarantine(options as unknown as ConstructorParameters<typeof Quarantine>[0], from);
  const events: string[] = [];
  const lose = (lostId: number | undefined, listed: number[]): void => {
    pool.listed = listed;
    quarantine.onLoss({
      elementId: lostId ?? 1,
      serverName: `${lostId}`,
      kind: lostId ? 'crash' : 'exception',
    });
    clock.runFor(2);
  };
  const hold = () =>
    quarantine.hold({
      onPauseEnded: () => events.push(`spares ${quarantine.rule.spared}`),
      onNoOtherServer: () => events.push('gives up'),
    });
  const eventsAfter = (durationMs: number): string[] => {
    clock.runFor(durationMs);
    return events.splice(0);
  };
  return { clock, pool, quarantine, lose, hold, eventsAfter };
}

test('a survivor is spared although the cache did not have it at the first loss', () => {
  const { clock, pool, lose, hold, eventsAfter } = workIn([5, 6, 7]);
  pool.cached = [5, 6];
  lose(5, [6, 7]);
  clock.runFor(5_000);
  lose(6, [7]);
  hold();
  expect(eventsAfter(2_100)).toEqual(['spares 7']);
});

test.each([
  [1, 'spares undefined'],
  [2, 'spares 7'],
])('a survivor of %i losses at another client: %s', (outlived, event) => {
  const from = { total: 2, recent: 2, carriedMs: 0, survivor: { elementId: 7, outlived } };
  const { quarantine, hold, eventsAfter } = workIn([7], from);
  hold();
  expect([eventsAfter(2_100), quarantine.rule.counts.survivor]).toEqual([
    [event],
    { elementId: 7, outlived },
  ]);
});

test('after a pause, the survivor with the lowest identifier is spared, and the work gives up when no other is listed', () => {
  const { pool, quarantine, lose, hold, eventsAfter } = workIn([8, 5, 6, 7]);
  lose(5, [8, 6, 7]);
  lose(6, [8, 7]);
  hold();
  expect(eventsAfter(490)).toEqual([]);
  expect(eventsAfter(14_900)).toEqual(['spares 7']);
  expect(eventsAfter(2_000)).toEqual([]);
  pool.listed = [7];
  expect(eventsAfter(15_000)).toEqual(['gives up']);
  expect(quarantine.rule.spared).toBe(7);
});

test.each([
  ['a new identifier', 1],
  ['its old identifier', 5],
])('a server that has restarted with %s has outlived fewer losses', (_, restarted) => {
  const { lose, hold, eventsAfter } = workIn([5, 6, 7]);
  lose(5, [6, 7]);
  lose(6, [restarted, 7]);
  hold();
  expect(eventsAfter(2_100)).toEqual(['spares 7']);
});

test('a server that has started between two losses is spared only from the third', () => {
  const { lose, hold, eventsAfter } = workIn([5, 6]);
  lose(5, [6]);
  lose(6, [9]);
  hold();
  expect(eventsAfter(60_000)).toEqual(['spares undefined']);
  lose(8, [9]);
  hold();
  expect(eventsAfter(4_100)).toEqual(['spares 9']);
});

test('a survivor that has left during the pause, or has failed for this client, is passed over', () => {
  const { pool, lose, hold, eventsAfter } = workIn([1, 2, 3, 4, 5]);
  lose(1, [2, 3, 4, 5]);
  lose(2, [3, 4, 5]);
  hold();
  pool.listed = [4, 5];
  pool.failed.add(4);
  expect(eventsAfter(2_100)).toEqual(['spares 5']);
});

test('the last survivor is spared although it has failed for this client', () => {
  const { pool, lose, hold, eventsAfter } = workIn([1, 2, 3]);
  lose(1, [2, 3]);
  lose(2, [3]);
  pool.failed.add(3);
  hold();
  expect(eventsAfter(2_100)).toEqual(['spares 3']);
});

test.each([1, 400])('a pool of one spares nothing, when lookups take %i ms', (answerMs) => {
  const { pool, lose, hold, eventsAfter } = workIn([1]);
  pool.answerMs = answerMs;
  lose(1, []);
  lose(2, []);
  pool.listed = [3];
  hold();
  expect(eventsAfter(60_000)).toEqual(['spares undefined']);
});

test('work does not give up if the spared server has gone too', () => {
  const { pool, quarantine, lose, hold, eventsAfter } = workIn([1, 2, 3]);
  lose(1, [2, 3]);
  lose(2, [3]);
  hold();
  expect(eventsAfter(2_100)).toEqual(['spares 3']);
  pool.listed = [];
  expect([eventsAfter(60_000), quarantine.rule.spared]).toEqual([[], undefined]);
});

test('servers that only throw cause a pause, but no lookup and no spared server', () => {
  const { pool, lose, hold, eventsAfter } = workIn([1, 2, 3]);
  lose(undefined, [1, 2, 3]);
  lose(undefined, [1, 2, 3]);
  hold();
  expect([eventsAfter(490), eventsAfter(60_000), pool.lookups]).toEqual([[], ['spares undefined'], 0]);
});

test('a further hold waits only for the rest of the pause, and a cancelled one is silent', () => {
  const { lose, hold, eventsAfter } = workIn([1, 2, 3]);
  lose(1, [2, 3]);
  lose(2, [3]);
  hold().cancel();
  expect(eventsAfter(2_000)).toEqual([]);
  const second = hold();
  expect(eventsAfter(2)).toEqual(['spares 3']);
  second.cancel();
  expect(eventsAfter(60_000)).toEqual([]);
});

test('a minute of service ends the quarantine, and earlier losses no longer rank the servers', () => {
  const { pool, quarantine, lose, hold, eventsAfter } = workIn([1, 2, 9]);
  lose(1, [2, 9]);
  lose(2, [9]);
  const first = hold();
  expect(eventsAfter(2_100)).toEqual(['spares 9']);
  first.cancel();
  quarantine.rule.onCarried(60_000);
  expect(quarantine.rule.spared).toBeUndefined();
  pool.cached = [3, 4, 5, 6, 9];
  for (const lostId of [3, 4, 5]) lose(lostId, [6, 9]);
  hold();
  expect(eventsAfter(2_100)).toEqual(['spares 6']);
});

test('the fourth pause mirrors the third', () => {
  const { clock, quarantine, lose } = workIn([1, 2, 3, 4, 5]);
  const [, , thirdMs = 0, fourthMs = 0] = [1, 2, 3, 4].map((lostId) => {
    const lostAtMs = clock.nowMs;
    lose(lostId, [5]);
    return quarantine.pauseEndsAtMs - lostAtMs;
  });
  expect((thirdMs - 1_000) / 3_000 + (fourthMs - 2_000) / 6_000).toBeCloseTo(1);
});
