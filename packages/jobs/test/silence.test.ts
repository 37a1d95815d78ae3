// Outages in virtual time. Machines are reduced to whether they answer.
import { afterEach, beforeEach, describe, expect, test, vi } from 'vitest';
import type { Attempt } from '../src/client/attempt.ts';
import type { ElementSession } from '../src/client/element-session.ts';
import { RunningAttempts } from '../src/client/running-attempts.ts';
import type { EndedAssignment } from '../src/client/running-attempts.ts';
import { SilenceWatch } from '../src/client/silence-watch.ts';
import { MachineHealth } from '../src/engine/machine-health.ts';
import { planJob } from '../src/engine/plan-jobs.ts';

beforeEach(() => void vi.useFakeTimers());
afterEach(() => void vi.useRealTimers());

const pass = (seconds: number): Promise<unknown> => vi.advanceTimersByTimeAsync(1_000 * seconds);
const job = planJob({ command: 'model', inputs: [], returns: [] }, { seq: 1, values: [], names: [] });

function pool(size: number, { workdir, keepMs = 10_000 }: { workdir?: string; keepMs?: number } = {}) {
  const members = Array.from({ length: size }, (_, index) => index + 1);
  const answering = new Set(members);
  const [told, discarded]: [string[], string[]] = [[], []];
  const tell = (text: string): void => void told.push(text);
  const watch = new SilenceWatch(keepMs, {
    members: () => members,
    known: () => [...members],
    greets: (id, withinMs) =>
      new Promise((resolve) => setTimeout(resolve, answering.has(id) ? 20 : withinMs, answering.has(id))),
    tell,
  });
  const attempts = new RunningAttempts(watch, {
    workdir,
    tell,
    onContact: () => undefined,
    discard: ({ host }) => void discarded.push(host),
  });
  const health = new MachineHealth();

  function start(elementId: number) {
    const host = `host${elementId}`;
    let end: (attempt: Attempt) => void = () => undefined;
    const state = {
      silentSinceMs: undefined as number | undefined,
      isAborted: false,
      result: 'pending' as EndedAssignment | undefined | 'pending',
      succeed: () => {
        state.speak();
        end({ outcome: 'succeeded', host } as Attempt);
      },
      fallSilent: () => void (state.silentSinceMs = Date.now()),
      speak: () => void (state.silentSinceMs = undefined),
    };
    const abort = (): void => {
      state.isAborted = true;
      end({ outcome: 'lost', host } as Attempt);
    };
    // All that attempts use of a session.
    const likeSession: object = {
      ...{ elementId, host, giveUp: abort, session: { abort } },
      get silentMs() {
        const nowMs = Date.now(); // of the fake clock
        return nowMs - (state.silentSinceMs ?? nowMs);
      },
    };
    const session = likeSession as ElementSession;
    void attempts
      .run({ job, session, machine: health.get(elementId) }, () => new Promise((resolve) => (end = resolve)))
      .then((result) => (state.result = result));
    return state;
  }

  /** The job begins at machine 1, which is cut off, and then at machine 2. */
  async function overtaken() {
    const first = start(1);
    first.fallSilent();
    answering.delete(1);
    await pass(11);
    expect(attempts.overtake(health.get(2))).toMatchObject({ job });
    return [first, start(2)] as const;
  }

  const isOffered = (): boolean => attempts.hasJobFor(undefined);
  return { members, answering, told, discarded, attempts, health, start, overtaken, isOffered };
}

test.each([
  [1, 15],
  [3, 15],
  [12, 300],
])('with %i machines, an own outage of %i seconds moves no job', async (size, seconds) => {
  const { members, answering, told, start, isOffered } = pool(size);
  const running = start(1);
  const stays = async (forSeconds: number): Promise<void> => {
    for (let second = 0; second < forSeconds; second++) {
      await pass(1);
      expect([isOffered(), running.isAborted]).toEqual([false, false]);
    }
  };
  running.fallSilent();
  answering.clear();
  await stays(seconds);
  expect(told).toEqual([expect.stringMatching(/^waiting: no machine answers/)]);
  // TCP takes its longest pause, and through ssh not even a probe gets by before that.
  for (const id of members.slice(1)) answering.add(id);
  await stays(Math.min(seconds, 120) - 1);
  answering.add(1);
  await stays(1);
  running.speak();
  running.succeed();
  await pass(0);
  expect(running.result).toMatchObject({ attempt: { outcome: 'succeeded' } });
});

test.each([5, 10, 60])(
  'with --keep %i, the job of a dead machine is offered after that time',
  async (keep) => {
    const { answering, told, attempts, health, start, isOffered } = pool(2, { keepMs: 1_000 * keep });
    start(1).fallSilent();
    answering.delete(1);
    await pass(keep - 0.3);
    expect(isOffered()).toBe(false);
    await pass(0.8);
    expect([1, 2].map((id) => attempts.hasJobFor(health.get(id)))).toEqual([false, true]);
    expect(told).toEqual([]);
  },
);

test('the job of the only machine goes to one that joins, without the patience for an outage', async () => {
  const { members, answering, start, isOffered } = pool(1);
  start(1).fallSilent();
  answering.clear();
  await pass(100);
  members.push(2);
  answering.add(2);
  await pass(8);
  expect(isOffered()).toBe(true);
});

test('a machine that is back before another one has room keeps its job', async () => {
  const { answering, start, isOffered } = pool(2);
  const running = start(1);
  running.fallSilent();
  answering.delete(1);
  await pass(60);
  expect(isOffered()).toBe(true);
  running.speak();
  await pass(1);
  expect([isOffered(), running.isAborted]).toEqual([false, false]);
});

test('a session that stays silent although its machine answers is given up', async () => {
  const running = pool(1).start(1);
  running.fallSilent();
  await pass(45);
  expect(running.result).toMatchObject({ attempt: { outcome: 'lost' } });
});

describe('of two attempts in folders of their own', () => {
  test('the earlier one counts if it succeeds first', async () => {
    const { discarded, overtaken } = pool(2);
    const [first, second] = await overtaken();
    first.succeed();
    await pass(0);
    expect(first.result).toBeUndefined();
    expect(second).toMatchObject({ isAborted: true, result: { attempt: { host: 'host1' } } });
    expect(discarded).toEqual(['host2']);
  });

  test('the earlier one is ended when the job is over', async () => {
    const { attempts, discarded, overtaken } = pool(2);
    const [first, second] = await overtaken();
    second.succeed();
    await pass(0);
    attempts.forget(job);
    await pass(0);
    expect(first).toMatchObject({ isAborted: true, result: undefined });
    expect(second.result).toMatchObject({ attempt: { host: 'host2' } });
    expect(discarded).toEqual(['host1']);
  });
});

describe('two attempts that have met in a shared folder', () => {
  test('are both ended, and the job runs again when their processes are gone', async () => {
    const { told, overtaken } = pool(2, { workdir: '/shared' });
    const [first, second] = await overtaken();
    first.speak();
    await pass(2);
    expect([first.isAborted, second.isAborted, second.result]).toEqual([true, true, 'pending']);
    await pass(2);
    expect(second.result).toMatchObject({ attempt: { outcome: 'returned' } });
    expect(told).toEqual([expect.stringContaining('Both attempts may have written into /shared')]);
  });

  test('are reported if the job is already over', async () => {
    const { told, attempts, overtaken } = pool(2, { workdir: '/shared' });
    const [first, second] = await overtaken();
    second.succeed();
    await pass(0);
    attempts.forget(job);
    first.succeed();
    await pass(1);
    expect(told).toEqual([expect.stringContaining('Check its files in /shared')]);
  });
});
