import { VirtualClock, VirtualHost } from '@rserpool/virtual-network';
import { expect, test } from 'vitest';
import { CallScheduler } from '../src/server/call-scheduler.ts';
import type { Admission } from '../src/server/admission/admission.ts';

test.each([0.9, 2, 10])(
  'at %d times its capacity, a server works only on calls that it answers in time',
  (load) => {
    const [workMs, timeoutMs, forMs] = [50, 1_000, 20_000];
    const clock = new VirtualClock(1);
    const host = new VirtualHost(clock, 'server');
    const scheduler = new CallScheduler(host, { maxConcurrentCalls: 1 });
    const counts = { inTime: 0, late: 0, shed: 0 };
    while (clock.nowMs < forMs) {
      const deadlineMs = host.nowMs() + timeoutMs;
      const end = (admission: Admission): void => {
        counts[host.nowMs() < deadlineMs ? 'inTime' : 'late']++;
        admission.finish();
      };
      scheduler.add({
        method: 'work',
        readyAtMs: host.nowMs(),
        deadlineMs,
        start: (admission) => host.setTimer(workMs, () => end(admission)),
        shed: () => counts.shed++,
      });
      clock.runFor(workMs / load);
    }
    expect(counts.late).toBe(0);
    expect((counts.inTime * workMs) / forMs).toBeCloseTo(Math.min(1, load), 1);
    expect(counts.shed > 0).toBe(load > 1);
  },
);

test.each([
  { atOnce: 1, starts: 1 },
  { atOnce: 100, starts: 20 },
])('after handlers of 50 ms that ran $atOnce at once, a turn starts $starts', ({ atOnce, starts }) => {
  const clock = new VirtualClock(1);
  const scheduler = new CallScheduler(new VirtualHost(clock, 'server'));
  const started: Admission[] = [];
  const call = { method: 'work', readyAtMs: 0, deadlineMs: Infinity, shed: () => undefined };
  const add = (count: number): void => {
    for (let left = count; left > 0; left--)
      scheduler.add({ ...call, start: (admission) => started.push(admission) });
  };
  add(atOnce);
  clock.runFor(50);
  for (const admission of started.splice(0)) admission.finish();
  add(100);
  expect(started).toHaveLength(starts);
});
