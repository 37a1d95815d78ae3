import { describe, expect, test } from 'vitest';
import { FairSlots } from '../src/engine/fair-slots.ts';
import type { Claim } from '../src/engine/fair-slots.ts';
import { JobQueue } from '../src/engine/job-queue.ts';
import type { Machines } from '../src/engine/job-queue.ts';
import { MachineHealth } from '../src/engine/machine-health.ts';

describe('runs share the slots of an element', () => {
  /** Two runs that always want more; the first has all slots when the second comes. @returns the second one's part of the time */
  function share(total: number, jobMs: readonly [number, number], wanted = 1): number {
    const slots = new FairSlots(total);
    const running: { claim: Claim; ms: number; endMs: number }[] = [];
    let [nowMs, usedMs] = [0, 0];
    const ask = (claim: Claim, ms: number): void =>
      slots.wait(claim, () => {
        running.push({ claim, ms, endMs: nowMs + ms });
        ask({ ...claim }, ms);
      });
    ask({ run: 'first', slots: 1 }, jobMs[0]);
    ask({ run: 'second', slots: wanted }, jobMs[1]);
    for (let job = running.shift(); job !== undefined && nowMs < 1_000; job = running.shift()) {
      nowMs = job.endMs;
      if (job.claim.run === 'second') usedMs += job.ms * wanted;
      if (slots.renew(job.claim, job.ms)) running.push({ ...job, endMs: nowMs + job.ms });
      if (slots.taken > total) throw new Error('too many slots are taken');
      running.sort((a, b) => a.endMs - b.endMs);
    }
    return usedMs / (total * nowMs);
  }

  test.each([1, 2, 3, 8])('about half of %i slots, however long the jobs are', (total) => {
    for (const jobMs of [
      [5, 5],
      [1, 20],
      [20, 1],
    ] as const)
      expect(share(total, jobMs)).toBeCloseTo(0.5, 1);
  });

  test('jobs that take all slots get their turn', () => {
    expect(share(4, [3, 3], 4)).toBeGreaterThan(0.4);
    expect(share(4, [3, 3], 4)).toBeLessThan(0.85);
  });

  test('a newcomer gets the slot of the next job that ends, and a run alone keeps it', () => {
    const slots = new FairSlots(1);
    const [first, second] = [
      { run: 'a', slots: 1 },
      { run: 'b', slots: 1 },
    ];
    slots.take(first);
    slots.wait({ ...first }, () => undefined);
    expect(slots.renew(first, 1)).toBe(true);
    slots.wait(second, () => undefined);
    expect([slots.renew(first, 1), slots.holds(second)]).toEqual([false, true]);
  });
});

describe('broken machines', () => {
  const job = { seq: 1, values: [], names: [], command: '', inputs: [], returns: [] };
  const among = (ids: () => number[]): Machines => ({
    usable: ids,
    working: ids,
    nowMs: () => 0,
    random: () => 0,
  });

  test('a job runs again elsewhere, and at the same machine only if there is no other', () => {
    let machines = [1, 2];
    const queue = new JobQueue(
      [job],
      { retries: 3 },
      among(() => machines),
    );
    queue.ended(queue.next(1) ?? job, 'failed', { machine: 1, isSuspect: false });
    expect([queue.hasJobFor(1), queue.next(1), queue.hasJobFor(2)]).toEqual([false, undefined, true]);
    machines = [1];
    expect(queue.next(1)).toBe(job);
  });

  test('a missing program costs no attempt until every machine has missed it', () => {
    const queue = new JobQueue(
      [job],
      { retries: 1 },
      among(() => [1, 2]),
    );
    const verdicts = [1, 2].map((machine) =>
      queue.ended(queue.next(machine) ?? job, 'failed', { machine, isSuspect: true }),
    );
    expect(verdicts).toEqual(['again', 'given-up']);
  });

  test('a job for which no machine stays long enough is given up', () => {
    const queue = new JobQueue([job], { retries: 1 });
    const verdicts = Array.from({ length: 25 }, (_, machine) =>
      queue.ended(queue.next() ?? job, 'returned', { machine, isSuspect: false, wasCutShort: true }),
    );
    expect(verdicts.indexOf('given-up')).toBe(24);
  });

  test('a machine that fails where another succeeds rests, longer each time, but not when it is the last', () => {
    const health = new MachineHealth();
    health.setMembers([1, 2]);
    const bad = health.get(2);
    health.succeeded(health.get(1));
    expect([0, 0, 0].map((nowMs) => health.failed(bad, true, nowMs))).toEqual([false, false, true]);
    expect([999, 1_000].map((nowMs) => health.isResting(bad, nowMs))).toEqual([true, false]);
    health.failed(bad, true, 1_000);
    expect(health.usable(2_999).map(({ id }) => id)).toEqual([1]);
    health.setMembers([2]);
    expect(health.isResting(bad, 2_999)).toBe(false);
  });

  test('no machine is suspected for a program that fails as often elsewhere', () => {
    const health = new MachineHealth();
    health.setMembers([1, 2]);
    for (let round = 1; round < 100; round++)
      for (const machine of health.present)
        if (round % 8 === 0) health.succeeded(machine);
        else expect(health.failed(machine, true, 0)).toBe(false);
  });
});

test('a run forgets all but the last 256 machines that have left, and none that still runs a job', () => {
  const health = new MachineHealth();
  health.get(1).sessions = 1;
  const forgotten: number[] = [];
  for (let id = 1; id <= 261; id++) {
    health.setMembers([id]);
    health.succeeded(health.get(id));
    forgotten.push(...health.forgetAbsent());
  }
  expect(forgotten).toEqual([2, 3, 4]);
  expect([1, 4, 5].map((id) => health.get(id).succeeded)).toEqual([1, 0, 1]);
});
