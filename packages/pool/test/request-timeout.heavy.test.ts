import { nextTurn } from '@rserpool/runtime';
import { until } from '@rserpool/testkit/until';
import { expect, test, vi } from 'vitest';
import type { ApplicationMessage, RequestOptions, ServedSession } from '../src/index.ts';
import { startCommitPool } from './commit-pool.ts';
import { ignoreStalls } from './world.ts';

/** Moves the clock in small steps, so that the connections' heartbeats are answered. */
async function passSeconds(seconds: number): Promise<void> {
  for (let step = 0; step < seconds * 10; step++) {
    await vi.advanceTimersByTimeAsync(100);
    await nextTurn();
  }
}

/** A session whose server commits only when the test says so. */
async function openSlowSession() {
  ignoreStalls();
  const received: [ServedSession, ApplicationMessage][] = [];
  const { open } = await startCommitPool({
    async serve(served) {
      for await (const message of served) received.push([served, message]);
    },
  });
  const session = await open();
  /** By the request's text, its reply or error. */
  const outcomes = new Map<string, string>();
  function request(text: string, options: RequestOptions = {}): void {
    void session
      .request(text, options)
      .then((reply) => reply.text(), String)
      .then((outcome) => outcomes.set(text, outcome));
  }
  async function commitOldest(): Promise<void> {
    await until(() => received.length > 0);
    const queuedCount = session.state.messagesQueued;
    for (const [served, message] of received.splice(0, 1)) await served.commit(message, { reply: 'done' });
    await until(() => session.state.messagesQueued < queuedCount);
  }
  return { session, outcomes, request, commitOldest };
}

test('the default timeout starts again at each commit, and a given one does not', async () => {
  const { session, outcomes, request, commitOldest } = await openSlowSession();
  await session.send('row');
  request('earlier');
  request('finish');
  request('deadline', { timeoutMs: 30_000 });
  await passSeconds(20);
  await commitOldest();
  await passSeconds(20);
  expect([...outcomes]).toEqual([['deadline', expect.stringMatching(/gave up after 30000 ms$/)]]);
  await commitOldest();
  await passSeconds(20);
  await commitOldest();
  await until(() => outcomes.has('finish'));
  expect([outcomes.get('earlier'), outcomes.get('finish')]).toEqual(['done', 'done']);
});

test('a request times out 30 s after the last commit of a stuck server', async () => {
  const { session, outcomes, request, commitOldest } = await openSlowSession();
  await session.send('row');
  await session.send('stuck');
  request('finish');
  await passSeconds(20);
  await commitOldest();
  await passSeconds(20);
  expect(outcomes.size).toBe(0);
  await passSeconds(11);
  expect(outcomes.get('finish')).toMatch(/\[timeout\].*after 30000 ms without progress/);
});

test('load shedding counts from the last commit too', async () => {
  const { session, outcomes, request, commitOldest } = await openSlowSession();
  await session.send('row');
  request('finish');
  await passSeconds(20);
  await commitOldest();
  request('first', { timeoutMs: 1_000 });
  request('second', { timeoutMs: 1_000 });
  await passSeconds(2);
  expect([...outcomes.keys()]).toEqual(['first', 'second']);
  await commitOldest();
  await until(() => outcomes.has('finish'));
  expect(outcomes.get('finish')).toBe('done');
});
