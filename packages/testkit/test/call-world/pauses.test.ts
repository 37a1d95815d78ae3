import { expect, it } from 'vitest';
import { runPauses } from '../../src/call-world/pauses.ts';
import { PausingPool } from '../../src/call-world/pausing-pool.ts';
import type { PausingPoolOptions } from '../../src/call-world/pausing-pool.ts';

/** Less than 50 ms. */
const aFewRoundTrips: unknown = expect.closeTo(0, -2);

/** A client with a session at each server, a minute after its last call. */
function quietPool(options?: PausingPoolOptions) {
  const pool = new PausingPool(1, options);
  const sessions = pool.visitAll();
  pool.pause(60_000);
  const [standby = ''] = pool.connected;
  const other = pool.servers.find((name) => name !== standby) ?? '';
  return { pool, sessions, standby, other };
}

it('a client keeps one connection after 45 s without calls, and none once it is closed', () => {
  const pool = new PausingPool(1);
  pool.visitAll();
  pool.pause(44_000);
  expect(pool.connected).toHaveLength(4);
  pool.pause(7_000);
  expect(pool.connected).toHaveLength(1);
  let isClosed = false;
  pool.client.close(() => (isClosed = true));
  pool.pause(100);
  expect([isClosed, pool.connected]).toEqual([true, []]);
});

it('sessions return to their servers after a pause, which is no failover', () => {
  const { pool, sessions } = quietPool();
  for (const [server, session] of sessions)
    expect(pool.call(session, 'pay').result).toEqual({ server, count: 2 });
  expect([pool.complaints, pool.failovers]).toEqual([[], []]);
  expect(pool.connected.toSorted()).toEqual(pool.servers);
});

it('a session whose server has left during the pause moves without trying it, and reports that', () => {
  const { pool, sessions, other } = quietPool();
  pool.drain(other);
  expect(pool.call(sessions.get(other)).result?.count).toBe(2);
  expect(pool.complaints).toEqual([]);
  expect(pool.failovers).toMatchObject([{ reason: 'closed', cookieEchoed: true }]);
});

it('a client that calls every 40 s opens no connection again', () => {
  const pool = new PausingPool(1);
  pool.visitAll();
  for (let calls = 0; calls < 10; calls++) {
    pool.pause(40_000);
    pool.call();
  }
  expect(pool.connectionsOpened).toBe(4);
});

it('an open call keeps only its own connection, and still leaves a silent server within 5 s', () => {
  const pool = new PausingPool(1);
  const session = pool.visitAll().get('e2') ?? expect.unreachable();
  pool.begin(session, 'add', 600_000);
  pool.pause(60_000);
  expect(pool.connected).toEqual(['e2']);
  pool.world.kill('e2', 'machine');
  pool.pause(5_100);
  expect(pool.failovers).toMatchObject([{ reason: 'silent' }]);
});

it('the first call does not wait for the remaining connection, which a NAT has just forgotten', () => {
  const { pool, sessions, standby } = quietPool({ servers: 1 });
  pool.forgetConnections();
  expect(pool.call(sessions.get(standby), 'pay')).toMatchObject({
    result: { count: 2 },
    tookMs: aFewRoundTrips,
  });
  pool.pause(20_000);
  expect([pool.complaints, pool.connected]).toEqual([[], [standby]]);
});

it('idle sessions outlast a key rotation during the pause', () => {
  const { pool, sessions } = quietPool();
  for (const keys of [[1, 2], [2, 1], [2]] as const) pool.deploy(keys);
  for (const session of sessions.values()) expect(pool.call(session).result?.count).toBe(2);
});

it('a quiet client reaches the servers that it knows while no registrar answers', () => {
  const { pool, sessions, other } = quietPool();
  pool.world.kill('r');
  pool.pause(60_000);
  expect(pool.call(sessions.get(other))).toMatchObject({
    result: { server: other },
    tookMs: aFewRoundTrips,
  });
  expect(pool.visitAll().size).toBe(4);
});

it('the server of the remaining connection is a last resort when the registrar has lost all', () => {
  const { pool, standby } = quietPool();
  for (const name of pool.servers) pool.world.cut(name, 'r');
  pool.pause(120_000);
  expect(pool.call().result?.server).toBe(standby);
});

it('a quiet client stops trying a server that it cannot reach', () => {
  const pool = new PausingPool(1);
  pool.visitAll();
  pool.world.cut('e0', 'u');
  pool.pause(60_000);
  const opened = pool.connectionsOpened;
  pool.pause(300_000);
  expect(pool.connectionsOpened).toBe(opened);
});

it.each([1, 2, 3, 4])(
  'random pauses keep their promises, with seed %i (more: npm run call-worlds)',
  (seed) => {
    expect(() => runPauses(seed)).not.toThrow();
  },
);
