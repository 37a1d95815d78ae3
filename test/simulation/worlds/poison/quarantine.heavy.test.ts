// What an application sees of a call that kills its servers, and of the other calls of its session.
import { describe, expect, test } from 'vitest';
import type { ClientHook } from '../../../../packages/rpc/src/index.ts';
import { PoisonedPool, endOf, readAll, retrying, watch } from './poisoned-pool.ts';
import type { Shop } from './poisoned-pool.ts';

const seeds = [1, 2, 3, 4, 5];

test('without a replacement, a call gives up after two servers, also for its hook, and is counted', async () => {
  const pool = new PoisonedPool({ restartMs: Infinity });
  const client = pool.connect([retrying]);
  const startMs = pool.world.clock.nowMs;
  const error = await pool.play(() => client.session().kill().catch(String));
  expect(error).toMatch(/no other has taken it within 15000 ms.* 2 servers were lost/);
  expect(pool.world.clock.nowMs - startMs).toBeLessThan(18_000);
  expect(pool.untouched).toHaveLength(1);
  expect([...client.pool.client.lossReports.byMethod]).toEqual([['kill', { losses: 2, givenUp: 1 }]]);
});

test('a pool of one spares nothing, and the default timeout does not include the pauses', async () => {
  const pool = new PoisonedPool({ servers: 1 });
  const end = await pool.play(() => endOf(pool.connect().session().kill(1_000)));
  expect([end, pool.victims.length]).toEqual(['gave-up', 5]);
});

test.each(seeds)('a stream outlives four deploys of a single replica by SIGKILL (seed %i)', async (seed) => {
  const pool = new PoisonedPool({ seed, servers: 1, restartMs: Infinity });
  const snapshots = await pool.play(async () => {
    const stream = pool.connect().session().events()[Symbol.asyncIterator]();
    const items = [await stream.next()];
    for (let deploy = 1; deploy <= 4; deploy++) {
      pool.start(`e${deploy}`);
      await pool.sleep(1_000);
      pool.kill(`e${deploy - 1}`);
      items.push(await stream.next());
    }
    return items.map(({ value }: { value?: unknown }) => value);
  });
  expect(snapshots).toEqual(Array.from({ length: 5 }, () => 'snapshot'));
});

test('a call times out as usual if the whole pool is gone', async () => {
  const pool = new PoisonedPool({ restartMs: Infinity });
  const end = await pool.play(async () => {
    const ending = endOf(pool.connect().session().kill());
    await pool.sleep(5_000);
    for (const name of pool.names) pool.kill(name);
    return ending;
  });
  expect(end).toBe('timeout');
});

test("a call's own timeout includes the quarantine, and names it", async () => {
  const pool = new PoisonedPool({ restartMs: Infinity });
  const error = await pool.play(() => pool.connect().session().kill(10, { timeoutMs: 5_000 }).catch(String));
  expect(error).toContain("no answer after 5000 ms: a call of 'kill' may be killing its servers");
});

test('closing the client ends a call in its pause', async () => {
  const pool = new PoisonedPool();
  const client = pool.connect();
  const end = await pool.play(async () => {
    const ending = endOf(client.session().kill());
    await pool.sleep(400);
    client.pool.client.close(() => undefined);
    return ending;
  });
  expect([end, pool.victims.length]).toEqual(['closed', 2]);
});

// The client cannot tell this from an outage of its own network, so the call does not blame itself.
test('a server is spared without a registrar', async () => {
  const pool = new PoisonedPool();
  const end = await pool.play(async () => {
    const session = pool.connect().session();
    await session.work(1);
    pool.world.kill('r', 'machine');
    return endOf(session.kill());
  });
  expect([end, pool.untouched.length]).toEqual(['timeout', 1]);
});

test('a stream that has delivered items takes the spared server after 15 s', async () => {
  const pool = new PoisonedPool({ restartMs: Infinity });
  const waitsMs = await pool.play(async () => {
    const client = pool.connect();
    const stream = client.session().events()[Symbol.asyncIterator]();
    await stream.next();
    const waits = [];
    for (let count = 0; count < 2; count++) {
      const lostAtMs = pool.world.clock.nowMs;
      pool.kill(pool.lastUsed);
      await stream.next();
      waits.push(pool.world.clock.nowMs - lostAtMs);
    }
    return waits;
  });
  expect(waitsMs[0]).toBeLessThan(500);
  expect(waitsMs[1]).toSatisfy((waitMs) => waitMs > 15_000 && waitMs < 18_500);
});

test("a call outlasts seven outages of its client's network", async () => {
  const pool = new PoisonedPool();
  const end = await pool.play(async () => {
    const ending = endOf(pool.connect().session().work(60_000, { timeoutMs: 590_000 }));
    for (let count = 0; count < 7; count++) {
      await pool.sleep(20_000);
      for (const name of ['r', ...pool.names]) pool.world.cut('u0', name);
      await pool.sleep(30_000);
      for (const name of ['r', ...pool.names]) pool.world.heal('u0', name);
    }
    return ending;
  });
  expect([end, pool.runs.length]).toEqual(['done', 8]);
});

describe('a retry loop', () => {
  type Attempt = (count: number) => [input: number, options: object];

  test.each<[string, Attempt]>([
    ['the same input', () => [10, { timeoutMs: 5_000 }]],
    ['the same key and another input', (count) => [10 + count, { key: 'order', timeoutMs: 5_000 }]],
    ['one attempt for each call', () => [10, { maxDeliveryAttempts: 1 }]],
  ])('with %s leaves the spared server alive', async (_name, attempt) => {
    const pool = new PoisonedPool({ restartMs: Infinity, hasState: false });
    await pool.play(async () => {
      const { direct } = pool.connect();
      for (let count = 0; count < 5; count++) await endOf(direct.kill(...attempt(count)));
    });
    expect(pool.victims).toHaveLength(2);
  });

  async function afterTwoLosses(scene: (pool: PoisonedPool, direct: Shop) => Promise<unknown>) {
    const pool = new PoisonedPool({ restartMs: Infinity, hasState: false });
    return pool.play(async () => {
      const { direct } = pool.connect();
      void endOf(direct.work(1_000, { timeoutMs: 5_000 }));
      for (let count = 0; count < 2; count++) {
        await pool.sleep(500);
        pool.kill(pool.lastUsed);
      }
      return scene(pool, direct);
    });
  }

  test('holds back no other input, and the same one only for a minute', async () => {
    const ends = await afterTwoLosses(async (pool, direct) => {
      await pool.sleep(5_000);
      const early = await Promise.all([endOf(direct.work(999)), endOf(direct.work(1_000))]);
      await pool.sleep(45_000);
      return [...early, await endOf(direct.work(1_000))];
    });
    expect(ends).toEqual(['done', 'gave-up', 'done']);
  });

  test('is not held back if the same call has succeeded meanwhile', async () => {
    const ends = await afterTwoLosses(async (pool, direct) => {
      await pool.sleep(500);
      const beside = await endOf(direct.work(1_000));
      await pool.sleep(5_000);
      return [beside, await endOf(direct.work(1_000))];
    });
    expect(ends).toEqual(['done', 'done']);
  });
});

test('servers that a call has lost only through broken connections take it again', async () => {
  const pool = new PoisonedPool();
  const client = pool.connect();
  const end = await pool.play(async () => {
    const ending = endOf(client.session().work());
    for (let cut = 0; cut < 2; cut++) {
      await pool.sleep(500);
      for (const link of client.pool.client.links.usable.values()) if (link.openCalls > 0) link.abort('lost');
    }
    return ending;
  });
  expect([end, pool.runs.length]).toEqual(['done', 3]);
});

test('servers whose machines fail together are one loss', async () => {
  const pool = new PoisonedPool({ servers: 4 });
  const ends = await pool.play(async () => {
    const { session } = pool.connect();
    const options = { maxDeliveryAttempts: 2, timeoutMs: 60_000 };
    await Promise.all(pool.names.map(() => session().work(1)));
    const ending = Array.from({ length: 20 }, () => endOf(session().work(1_000, options)));
    await pool.sleep(100);
    for (const name of pool.names.slice(1)) pool.world.kill(name, 'machine');
    return Promise.all(ending);
  });
  expect(ends).toEqual(Array(20).fill('done'));
});

describe('in the session of a culprit', () => {
  test.each(seeds)('a subscription and the calls around a poison call survive (seed %i)', async (seed) => {
    const pool = new PoisonedPool({ seed });
    const ends = await pool.play(async () => {
      const session = pool.connect().session();
      const subscription = watch(readAll(session.events()));
      const calls = [session.work(1), session.kill(), session.work(1), session.work(1)];
      const ofCalls = await Promise.all(calls.map(endOf));
      await pool.sleep(30_000);
      return [subscription.end, ...ofCalls];
    });
    expect(ends).toEqual(['open', 'done', 'gave-up', 'done', 'done']);
    expect([pool.victims.length, pool.untouched.length]).toEqual([5, 1]);
  });

  test.each(seeds)('calls go on during the pauses of a poison subscription (seed %i)', async (seed) => {
    const pool = new PoisonedPool({ seed, servers: 5 });
    const ends = await pool.play(async () => {
      const session = pool.connect().session();
      const innocent = watch(readAll(session.events()));
      await pool.sleep(65_000);
      const culprit = watch(readAll(session.yieldAndKill()));
      while (culprit.end === 'open') await session.work(5, { timeoutMs: 450 });
      await pool.sleep(30_000);
      return [innocent.end, culprit.end];
    });
    expect(ends).toEqual(['open', 'gave-up']);
    expect(pool.untouched.length).toBeGreaterThan(0);
  });

  test.each(seeds)(
    'a subscription leaves the spared server that a call has chosen (seed %i)',
    async (seed) => {
      const pool = new PoisonedPool({ seed, restartMs: 4_000 });
      await pool.play(async () => {
        const session = pool.connect().session();
        const culprit = watch(readAll(session.yieldAndKill()));
        while (culprit.end === 'open') await session.work(5);
      });
      expect([pool.victims.length, pool.untouched.length]).toEqual([5, 1]);
    },
  );

  test('a call that waits for the hooks of the culprit does not time out', async () => {
    const pool = new PoisonedPool({ restartMs: Infinity });
    const ends = await pool.play(() => {
      const session = pool.connect([(_, next) => next()]).session();
      return Promise.all([session.kill(), session.work()].map(endOf));
    });
    expect(ends).toEqual(['gave-up', 'done']);
  });
});

describe('a timeout', () => {
  test('sends the call to no other server', async () => {
    const pool = new PoisonedPool();
    const end = await pool.play(async () => {
      const ending = endOf(pool.connect().session().hang());
      await pool.sleep(60_000);
      return ending;
    });
    expect([end, pool.runs]).toEqual(['timeout', ['hang']]);
  });

  test('lets a hook have at most two tries at servers', async () => {
    const pool = new PoisonedPool({ hasState: false });
    const impatient: ClientHook = (_, next) =>
      Promise.race([next(), pool.sleep(100).then(() => Promise.reject(new Error('too slow')))]);
    await pool.play(() => endOf(pool.connect([retrying, impatient]).direct.hang()));
    expect(pool.runs).toEqual(['hang', 'hang']);
  });

  test("of a hook's retry names the earlier tries for which it has waited", async () => {
    const pool = new PoisonedPool({ hasState: false });
    const error = await pool.play(() => pool.connect([retrying]).direct.hang().catch(String));
    expect(error).toMatch(/retry was not sent, because it waited for earlier tries/);
  });
});
