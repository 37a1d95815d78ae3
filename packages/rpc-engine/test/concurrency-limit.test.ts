import { VirtualClock, VirtualHost } from '@rserpool/virtual-network';
import { describe, expect, test } from 'vitest';
import { CallScheduler } from '../src/server/call-scheduler.ts';

const timeoutMs = 10_000;

/** When one server rejects calls that arrive at random, ten a second. Its handlers never queue. */
function rejectionsMs(durationMs: (nowMs: number) => number, spread: number, limits = {}): number[] {
  const clock = new VirtualClock(1);
  const host = new VirtualHost(clock, 'server');
  const random = clock.randomStream('calls');
  const scheduler = new CallScheduler(host, limits);
  const rejected: number[] = [];
  while (clock.nowMs < 200_000) {
    const tookMs = durationMs(clock.nowMs) * random.nextBetween(1 - spread, 1 + spread);
    scheduler.add({
      method: 'work',
      readyAtMs: host.nowMs(),
      deadlineMs: host.nowMs() + timeoutMs,
      start: (admission) => host.setTimer(tookMs, () => admission.finish()),
      shed: () => rejected.push(clock.nowMs),
    });
    clock.runFor(-100 * Math.log(1 - random.nextBetween(0, 1)));
  }
  return rejected;
}

describe.each([0, 0.2])('with unlimited capacity, and durations that vary by %d', (spread) => {
  const durationsMs = [200, 1_500, 3_000, 5_000, 8_000];

  test.each(durationsMs)('handlers of %d ms are not limited two timeouts after a stall', (workMs) => {
    const stallMs = (nowMs: number) => (nowMs >= 20_000 && nowMs < 35_000 ? 35_000 - nowMs : 0);
    const rejected = rejectionsMs((nowMs) => stallMs(nowMs) + workMs, spread);
    expect(Math.max(...rejected)).toBeLessThan(35_000 + 2 * timeoutMs);
  });

  test.each(durationsMs)('the limit ends if quick handlers become late, and then stay at %d ms', (workMs) => {
    const rejected = rejectionsMs(
      (nowMs) => (nowMs < 20_000 ? 100 : nowMs < 80_000 ? 15_000 : workMs),
      spread,
    );
    const lastLateEndMs = 80_000 + 15_000 * (1 + spread);
    expect(Math.max(...rejected)).toBeLessThan(lastLateEndMs + 2 * timeoutMs);
  });

  test.each(durationsMs)(
    'handlers that slowly rise to %d ms are not limited once they stay there',
    (workMs) => {
      const rejected = rejectionsMs((nowMs) => Math.min(workMs, 100 + nowMs / 4), spread);
      const lastRisingEndMs = 4 * workMs + workMs;
      expect(Math.max(...rejected)).toBeLessThan(lastRisingEndMs + 2 * timeoutMs);
    },
  );
});

test.each([true, false])(
  'late handlers lead to rejections with adaptiveConcurrency: %s',
  (adaptiveConcurrency) => {
    const rejected = rejectionsMs((nowMs) => (nowMs < 20_000 ? 100 : 15_000), 0, { adaptiveConcurrency });
    expect(rejected.length > 0).toBe(adaptiveConcurrency);
  },
);

/** A scheduler before a database that serves 25 queries a second, and cannot cancel one. */
function serverWithDatabase(limits = {}) {
  const clock = new VirtualClock(1);
  const host = new VirtualHost(clock, 'server');
  const scheduler = new CallScheduler(host, limits);
  const counts = { done: 0, rejected: 0 };
  let freeAtMs = 0;
  const query = (onEnd: () => void): void => {
    freeAtMs = Math.max(clock.nowMs, freeAtMs) + 40;
    host.setTimer(freeAtMs - clock.nowMs, onEnd);
  };
  const call = (kind: 'call' | 'stream' | 'quiet stream', onDone = (): void => undefined): void =>
    scheduler.add({
      method: kind,
      readyAtMs: host.nowMs(),
      deadlineMs: kind === 'call' ? host.nowMs() + timeoutMs : Infinity,
      shed: () => counts.rejected++,
      start(admission) {
        if (kind !== 'call') admission.onStream();
        if (kind === 'quiet stream') return;
        query(() => {
          counts.done++;
          admission.finish();
          onDone();
        });
      },
    });
  return { clock, scheduler, counts, call };
}

test.each([0, 2_000])('bursts that fit their timeout are served, %d ms apart', (pauseMs) => {
  const { clock, counts, call } = serverWithDatabase();
  for (let burst = 0; burst < 4; burst++) {
    for (let calls = 0; calls < 230; calls++) call('call');
    clock.runFor(9_201 + pauseMs);
  }
  expect(counts).toEqual({ done: 920, rejected: 0 });
});

test('a fixed number of workers may queue for long with streams that have no timeout', () => {
  const { clock, counts, call } = serverWithDatabase();
  const work = (): void => call('stream', work);
  for (let workers = 0; workers < 400; workers++) work();
  clock.runFor(100_010);
  expect(counts).toEqual({ done: 2_500, rejected: 0 });
});

test('quiet streams keep other calls out of a small server for only a second', () => {
  const { clock, scheduler, counts, call } = serverWithDatabase({ maxConcurrentCalls: 5 });
  for (let streams = 0; streams < 200; streams++) call('quiet stream');
  call('call');
  clock.runFor(1_500);
  expect({ ...counts, queued: scheduler.queuedCalls }).toEqual({ done: 1, rejected: 0, queued: 0 });
});

test('a call that has waited for its session is rejected only if its handler would be late', () => {
  const { clock, scheduler, call } = serverWithDatabase();
  call('call');
  clock.runFor(100);
  const withLeft = (leftMs: number): boolean =>
    scheduler.hasMissedItsTurn({
      method: 'call',
      sentAtMs: 0,
      readyAtMs: timeoutMs - leftMs,
      deadlineMs: timeoutMs,
      start: () => undefined,
      shed: () => undefined,
    });
  expect([30, 100].map(withLeft)).toEqual([true, false]);
});

test('a call with steps that has waited for its session runs, unless its deadline is its own', () => {
  const { clock, scheduler } = serverWithDatabase();
  const call = { method: 'order', readyAtMs: 0, deadlineMs: timeoutMs, shed: () => undefined };
  scheduler.add({
    ...call,
    start(admission) {
      const onStepEnd = admission.onStep(timeoutMs);
      clock.runFor(8_000);
      onStepEnd(false);
      admission.finish();
    },
  });
  const waited = { ...call, sentAtMs: 0, readyAtMs: 6_000, start: () => undefined };
  expect(scheduler.hasMissedItsTurn(waited)).toBe(false);
  expect(scheduler.hasMissedItsTurn({ ...waited, isDeadlineFirm: true })).toBe(true);
});
