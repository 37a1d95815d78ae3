// Which crashes count against a session with commits. packages/testkit/test/commit-world has the pauses and the spared server.
import { once } from 'node:events';
import { setImmediate as nextTurn } from 'node:timers/promises';
import { until } from '@rserpool/testkit/until';
import { expect, test } from 'vitest';
import type { ServedSession, Session } from '../src/index.ts';
import { join, startCommitPool } from './commit-pool.ts';

type Serve = (served: ServedSession) => Promise<void>;

async function startThree(serve: Serve) {
  const pool = await startCommitPool({ serve });
  const elements = [pool.element, await pool.addServer({ serve }), await pool.addServer({ serve })];
  const crashOwn = (): Promise<void> => {
    const index = elements.findIndex(({ sessions }) => sessions.size > 0);
    return elements.splice(index, 1)[0]?.abort() ?? expect.fail();
  };
  /** The notice has no event, so a business card follows it. */
  const awaitIdleNotice = async (session: Session): Promise<void> => {
    await nextTurn(); // the loop may give the event loop a turn before it reads again
    const recommended = await pool.user.resolve('TestPool');
    for (const { sessions } of elements) for (const served of sessions) served.recommend(recommended);
    await until(() => session.state.recommended.length > 0);
  };
  return { ...pool, crashOwn, awaitIdleNotice };
}

test.each<[string, Serve]>([
  ['a loop', join],
  [
    'batches',
    async (served) => {
      for await (const batch of served.batches({ maxWaitMs: 0 })) await served.commit(batch, { state: 'a' });
    },
  ],
])('no crash counts against a session whose server waits in %s', async (_name, serve) => {
  const { open, crashOwn, awaitIdleNotice } = await startThree(serve);
  const session = await open({ maxDeliveryAttempts: 2 });
  await session.request('a');
  await awaitIdleNotice(session);
  // The second server has no time to say that the session is idle.
  session.once('failover', () => void crashOwn());
  void crashOwn();
  await once(session, 'failover');
  await once(session, 'failover');
  await session.request('b');
  expect(session.state.failovers).toBe(2);
});

test.each(['crashes', 'throws'])('a committed job that always %s gives up', async (how) => {
  let runCount = 0;
  const { open, crashOwn, user, warnings } = await startThree(async (served) => {
    if (served.state === undefined) {
      const { value: request } = await served[Symbol.asyncIterator]().next();
      await served.commit(request ?? [], { state: 'secret job' });
      await isCommitted;
    }
    runCount++;
    served.saveState('secret job');
    if (how === 'throws') throw new Error('a bug');
    await crashOwn();
  });
  const session = await open({ maxDeliveryAttempts: 2 });
  const isCommitted = session.request('secret film');
  const failure = /^\[gave-up\] pool 'TestPool': the session's job, stream or state has failed at 2 servers/;
  await expect(session[Symbol.asyncIterator]().next()).rejects.toThrow(failure);
  expect([runCount, user.lossCount, user.givenUpCount]).toEqual([2, 2, 1]);
  expect(warnings.get('session gave up')).toMatch(/^the session's job, stream or state has failed/);
});
