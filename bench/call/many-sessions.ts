import assert from 'node:assert/strict';
import { setTimeout as sleep } from 'node:timers/promises';
import { setFlagsFromString } from 'node:v8';
import { runInNewContext } from 'node:vm';
import { connect } from 'rserpool/rpc';
import { BenchProcess } from '../bench-process.ts';
import type { Counter } from './pool-server.ts';

const active = 100;

function memory(): { readonly heap: number; readonly rss: number } {
  setFlagsFromString('--expose-gc');
  runInNewContext('gc(); gc()');
  const { heapUsed, arrayBuffers, rss } = process.memoryUsage();
  return { heap: heapUsed + arrayBuffers, rss };
}

/** The memory of sessions that have made a call, and the slowest call of the active ones when one of two servers is killed. */
export async function manySessions(registrar: string, count: number): Promise<object> {
  const servers = [0, 1].map(
    () => new BenchProcess(new URL('pool-server.ts', import.meta.url), ['counters', registrar]),
  );
  await Promise.all(servers.map((server) => server.next()));
  await using pool = connect<typeof Counter>('counters', { registrars: [registrar] });
  await pool.session().add();
  const before = memory();
  const sessions = Array.from({ length: count }, () => pool.session());
  for (let at = 0; at < count; at += 200)
    await Promise.all(sessions.slice(at, at + 200).map((session) => session.add()));
  const after = memory();

  let slowestMs = 0;
  const endMs = performance.now() + 1_500;
  const calling = sessions.slice(0, active).map(async (session) => {
    for (let expected = 2; performance.now() < endMs; expected++) {
      const startMs = performance.now();
      assert.equal(await session.add(), expected);
      slowestMs = Math.max(slowestMs, performance.now() - startMs);
      await sleep(20);
    }
  });
  await sleep(500);
  servers[0]?.kill();
  await Promise.all(calling);
  for (const session of sessions.slice(active, 2 * active)) assert.equal(await session.add(), 2);
  await servers[1]?.stop();
  return {
    sessions: count,
    heapBytesEach: Math.round((after.heap - before.heap) / count),
    rssBytesEach: Math.round((after.rss - before.rss) / count),
    slowestCallMs: Math.round(slowestMs),
  };
}
