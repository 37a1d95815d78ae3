// Whatever kills the servers, 30 callers of a method that takes a second and 300 subscriptions must not notice.
import { describe, expect, test } from 'vitest';
import { verdictOf } from '../../known-failures.ts';
import { seedRange } from '../run-seeds.ts';
import { PoisonedPool, endOf, readAll, retrying, watch } from './poisoned-pool.ts';

/** @returns what the event has returned, and the codes of the innocent work that has failed */
function besideInnocents<Result>(pool: PoisonedPool, event: () => Promise<Result>, subscriptionCount = 300) {
  return pool.play(async () => {
    const { session } = pool.connect();
    const ends: string[] = [];
    const phase = { isOver: false };
    const subscriptions = Array.from({ length: subscriptionCount }, () => watch(readAll(session().events())));
    const callers = Array.from({ length: 30 }, async (_, index) => {
      await pool.sleep(index * 33);
      while (!phase.isOver) ends.push(await endOf(session().work()));
    });
    await pool.sleep(2_000);
    const result = await event();
    phase.isOver = true;
    await Promise.all(callers);
    await pool.sleep(25_000); // longer than a pause and the wait for another server
    const hasFailed = (end: string): boolean => end !== 'done' && end !== 'open';
    const lost = subscriptions.filter(({ end }) => hasFailed(end)).map(({ end }) => `subscription ${end}`);
    return { result, failures: [...ends.filter(hasFailed), ...lost] };
  });
}

describe.each<[string, (pool: PoisonedPool) => Promise<unknown>]>([
  ['call', (pool) => pool.connect().session().kill()],
  ['call that a hook retries', (pool) => pool.connect([retrying]).session().kill()],
  ['subscription that yields at each server', (pool) => readAll(pool.connect().session().yieldAndKill())],
  ['call that records a step at each server', (pool) => pool.connect().session().killInSteps()],
])('a poison %s', (kind, poison) => {
  test.each(seedRange(1, 26))('kills five times, and never one of three servers (seed %i)', async (seed) => {
    const pool = new PoisonedPool({ seed });
    const { result, failures } = await besideInnocents(pool, () => endOf(poison(pool)));
    expect([result, pool.victims.length, pool.untouched.length]).toEqual(['gave-up', 5, 1]);
    const broken = failures.length === 0 ? undefined : `innocent work fails: ${failures.join(', ')}`;
    const verdict = verdictOf(`poison ${kind}`, seed, broken);
    expect(['passed', 'known-failure'], JSON.stringify({ broken, verdict })).toContain(verdict.name);
  });
});

test('calls that end their pause while a server is dying do not lose that server', async () => {
  const failures: string[] = [];
  for (let seed = 1; seed <= 20; seed++) {
    const pool = new PoisonedPool({ seed, dyingMs: 1_000 });
    const seen = await besideInnocents(pool, () => endOf(pool.connect().session().kill(0)), 0);
    expect(seen.result).toBe('gave-up');
    failures.push(...seen.failures);
  }
  expect(failures).toEqual([]);
});

// The culprit and its neighbours then wait for the same server, so the first pauses do not separate them.
test('with restarts of 8 s, a poison call takes at most one in a hundred running calls with it', async () => {
  const [seeds, callsPerSeed] = [20, 30];
  const ends: string[] = [];
  for (let seed = 1; seed <= seeds; seed++) {
    const pool = new PoisonedPool({ seed, restartMs: 8_000 });
    await pool.play(async () => {
      const { session } = pool.connect();
      const calls = Array.from({ length: callsPerSeed }, () => endOf(session().work()));
      await pool.sleep(500);
      expect(await endOf(pool.connect().session().kill())).toBe('gave-up');
      ends.push(...(await Promise.all(calls)));
    });
    expect(pool.untouched).toHaveLength(1);
  }
  const failures = ends.filter((end) => end !== 'done');
  expect(failures.filter((end) => end !== 'gave-up')).toEqual([]);
  expect(failures.length).toBeLessThanOrEqual((seeds * callsPerSeed) / 100);
});

test('two of three servers die at once, for good', async () => {
  const pool = new PoisonedPool({ restartMs: Infinity });
  const { failures } = await besideInnocents(pool, () => {
    for (const name of pool.names.slice(0, 2)) pool.kill(name);
    return pool.sleep(2_000);
  });
  expect(failures).toEqual([]);
});

test.each(['SIGTERM', 'SIGKILL'])('six servers are deployed by %s', async (signal) => {
  const pool = new PoisonedPool({ servers: 6 });
  const { failures } = await besideInnocents(pool, async () => {
    for (const name of pool.names) {
      if (signal === 'SIGTERM') {
        pool.drain(name);
        await pool.sleep(1_500);
      }
      pool.kill(name);
      await pool.sleep(2_000);
    }
  });
  expect(failures).toEqual([]);
});
