// How a session with commits ends: by completion, by the client's close, or by a failure. And how a request is withdrawn.
import { once } from 'node:events';
import { until } from '@rserpool/testkit/until';
import { describe, expect, test } from 'vitest';
import type { ServedSession, Session } from '../src/index.ts';
import { deferred, never } from '../src/waiting.ts';
import { byHand, join, startCommitPool, textOf } from './commit-pool.ts';
import { ask } from './world.ts';

async function readAll(session: Session): Promise<string> {
  return (await Array.fromAsync(session, (message) => message.text())).join('');
}

/** A job with the results 1 to 5, which stops early if its session is ending. */
async function count(served: ServedSession, afterStep?: (step: number) => unknown): Promise<void> {
  for (let step = Number(textOf(served.state)) + 1; step <= 5 && served.endReason === undefined; step++) {
    await served.send(`${step}`, { state: `${step}` });
    if ((await afterStep?.(step)) === 'stop') return;
  }
}

const loops: [string, (served: ServedSession, work: () => unknown) => Promise<void>][] = [
  [
    'messages',
    async (served, work) => {
      for await (const message of served) {
        await work();
        await served.commit(message);
      }
    },
  ],
  [
    'batches',
    async (served, work) => {
      for await (const batch of served.batches({ maxWaitMs: 1 })) {
        await work();
        await served.commit(batch);
      }
    },
  ],
];

describe("when 'serve' returns", () => {
  test("the client's loop ends after all results, and the session takes no more", async () => {
    const { open, element, warnings } = await startCommitPool({ serve: count });
    const session = await open();
    expect(await readAll(session)).toBe('12345');
    await expect(session.send('a')).rejects.toThrow(/\[closed].*has completed the session/);
    await expect(session.request('a')).rejects.toThrow(/\[closed].*has completed the session/);
    expect(await session.close()).toEqual({ code: 'closed', isComplete: true, undelivered: [] });
    await until(() => element.sessions.size === 0);
    expect([session.state.failovers, [...warnings]]).toEqual([0, []]);
  });

  test('a loop that races with the job ends without an error', async () => {
    const { open, warnings } = await startCommitPool({
      serve: (served) => Promise.race([join(served), count(served)]),
    });
    expect([await readAll(await open()), [...warnings]]).toEqual(['12345', []]);
  });

  test.each(['session', 'user'] as const)(
    "and not before: a close of the %s makes the client's loop throw",
    async (what) => {
      const { open, user } = await startCommitPool({
        serve: (served) => count(served, () => once(served, 'end')),
      });
      const session = await open();
      const reading = expect(readAll(session)).rejects.toThrow(/\[closed].*results may be missing/);
      await until(() => session.state.messagesReceived > 0);
      await { session, user }[what].close();
      await reading;
    },
  );

  test('a client may take longer than the close timeout to read a full queue', async () => {
    const hasReturned = deferred();
    const { open } = await startCommitPool({
      timing: { closeTimeoutMs: 20 },
      async serve(served) {
        for (let step = 0; step < 17; step++) await served.send(new Uint8Array(1_000_000));
        await served.send('waits in the transport');
        hasReturned.resolve();
      },
    });
    const session = await open();
    await hasReturned.promise;
    await until(() => session.state.messagesReceived >= 17);
    await new Promise((resolve) => setTimeout(resolve, 100));
    expect([(await Array.fromAsync(session)).length, session.state.failovers]).toEqual([18, 0]);
  });

  test.each([
    ['a crash after the last result', 5, (served: ServedSession) => served.abort()],
    ['its own close', 2, (served: ServedSession) => void served.close()],
    ['a rejection', 2, (served: ServedSession) => served.reject()],
  ])('after %s, the next server finishes the job', async (_, lastStep, stop) => {
    const isOpen = deferred();
    const serve = (served: ServedSession) =>
      count(served, async (step) => {
        if (step !== lastStep) return;
        await isOpen.promise;
        await until(() => session.state.messagesReceived === step);
        stop(served);
      });
    const session: Session = await (await startCommitPool({ serve })).open();
    isOpen.resolve();
    expect([await readAll(session), session.state.failovers]).toEqual(['12345', 1]);
  });

  test('because of a drain, the job is not complete', async () => {
    const isWaiting = deferred();
    const { open, element, addServer } = await startCommitPool({
      serve: (served) =>
        count(served, () => {
          isWaiting.resolve();
          return once(served, 'drain').then(() => 'stop');
        }),
    });
    const session = await open({ maxDeliveryAttempts: 1 });
    await Promise.all([isWaiting.promise, addServer({ serve: count })]);
    await element.drain(60_000);
    expect(await readAll(session)).toBe('12345');
  });

  test('the messages that it has not read are reported', async () => {
    const mayReturn = deferred();
    const { open, element } = await startCommitPool({ serve: () => mayReturn.promise });
    const session = await open();
    await session.send('unread');
    const request = session.request('unread too');
    await until(() => [...element.sessions][0]?.commitBacklog?.messageCount === 2);
    mayReturn.resolve();
    await session.send('crossing');
    await expect(request).rejects.toThrow('has completed the session');
    await expect(session.close()).rejects.toMatchObject({
      code: 'undelivered',
      undelivered: ['unread', 'crossing'].map((text) => ({
        data: expect.toSatisfy((data: Uint8Array) => textOf(data) === text) as unknown,
      })),
    });
  });

  test('because the client closes, a message that the job never reads does not delay that close', async () => {
    let startCount = 0;
    const { open } = await startCommitPool({
      async serve(served) {
        startCount++;
        await until(() => served.endReason !== undefined);
      },
    });
    const session = await open();
    await session.send('cancel');
    await expect(session.close()).rejects.toThrow(/undelivered.*'serve' has returned/);
    expect(startCount).toBe(1);
  });

  test.each(loops)('from a catch around its loop over %s, that is a failed attempt', async (_, loop) => {
    let attemptCount = 0;
    const { open, warnings } = await startCommitPool({
      serve: (served) => loop(served, () => expect.fail(`attempt ${++attemptCount}`)).catch(() => undefined),
    });
    const session = await open({ maxDeliveryAttempts: 2 });
    await expect(session.request('a')).rejects.toThrow(/gave-up.*returned without committing/);
    expect([attemptCount, warnings.get('messages not committed')]).toEqual([
      2,
      expect.stringMatching('caught'),
    ]);
  });

  test('any later use of the session fails, and is logged', async () => {
    const accepted = deferred<[ServedSession, Promise<unknown>]>();
    const { open, warnings } = await startCommitPool({
      serve: (served) => accepted.resolve([served, join(served).catch((error: unknown) => error)]),
    });
    await once(await open(), 'close');
    const [served, detachedLoop] = await accepted.promise;
    const text = "'serve' has returned";
    expect(String(await detachedLoop)).toMatch(text);
    await expect(served.send('a')).rejects.toThrow(text);
    await expect(served.send('a', { state: 'a' })).rejects.toThrow(text);
    expect(() => served.saveState('a')).toThrow(text);
    expect(() => served.commit([])).toThrow(text);
    expect(warnings.get('serve has returned')).toMatch(text);
  });
});

describe.each(loops)("the server's loop over %s", (_, loop) => {
  async function start(work: () => unknown = () => undefined) {
    const outcomes: unknown[] = [];
    const pool = await startCommitPool({
      async serve(served) {
        const running = loop(served, work);
        outcomes.push(
          await running.then(
            () => 'ended',
            (error: unknown) => String(error),
          ),
        );
        await running;
      },
    });
    return { ...pool, outcomes, session: await pool.open({ maxDeliveryAttempts: 1 }) };
  }

  test('ends normally when the client closes', async () => {
    const { session, outcomes } = await start();
    await session.send('a');
    await session.close();
    await until(() => expect(outcomes).toEqual(['ended']));
  });

  test('throws when the client aborts, which is not logged', async () => {
    const { session, outcomes, warnings } = await start();
    await session.request('a');
    session.abort();
    await until(() => expect(outcomes).toEqual([expect.stringMatching(/\[closed] the session is over/)]));
    expect(warnings.has('serve threw')).toBe(false);
  });

  test('throws when the connection breaks during a close', async () => {
    const [isWorking, mayGoOn] = [deferred(), deferred()];
    const { session, outcomes, element } = await start(() => (isWorking.resolve(), mayGoOn.promise));
    await session.send('a');
    await isWorking.promise;
    await session.send('b');
    const closed = Promise.allSettled([session.close()]);
    await until(() => [...element.sessions][0]?.endReason === 'closed');
    session.abort();
    await Promise.all([closed, until(() => element.sessions.size === 0)]);
    mayGoOn.resolve();
    await until(() => expect(outcomes).toEqual([expect.stringMatching('the session is over')]));
  });

  test('throws in a drain, which is no failed attempt', async () => {
    const { session, outcomes, element, addServer, warnings } = await start();
    await session.request('a');
    await addServer();
    await element.drain(200);
    expect([await ask(session, 'b'), outcomes]).toEqual(['b', [expect.stringMatching('closed-by-server')]]);
    expect(warnings.has('serve threw')).toBe(false);
  });
});

test('a state that is too large ends the session at its first server', async () => {
  let startCount = 0;
  const { open } = await startCommitPool({
    async serve(served) {
      startCount++;
      for await (const message of served) await served.commit(message, { state: new Uint8Array(70_000) });
    },
  });
  await expect((await open()).request('a')).rejects.toMatchObject({
    code: 'session-failed',
    failure: { code: 'state-too-large', message: expect.stringMatching('70000 bytes') as unknown },
  });
  expect(startCount).toBe(1);
});

describe('a withdrawn request', () => {
  test("that 'serve' has not read costs no failover, however many there are", async () => {
    const isRestored = deferred();
    const { open } = await startCommitPool({
      serve: (served) => isRestored.promise.then(() => join(served)),
    });
    const session = await open();
    const controller = new AbortController();
    const withdrawn = () => session.request('x', { signal: controller.signal }).catch(() => 'withdrawn');
    const answers = [
      withdrawn(),
      ask(session, 'a'),
      ...Array.from({ length: 200 }, withdrawn),
      ask(session, 'b'),
      withdrawn(),
    ];
    await until(() => session.state.messagesSent === 204);
    controller.abort();
    await until(() => session.state.messagesQueued === 2);
    isRestored.resolve();
    expect((await Promise.all(answers)).filter((text) => text !== 'withdrawn')).toEqual(['a', 'ab']);
    expect([await ask(session, 'c'), session.state.failovers]).toEqual(['abc', 0]);
  });

  test("that 'serve' has read stays out of the state by a failover", async () => {
    const accepted = deferred<ServedSession>();
    const { open, addServer } = await startCommitPool({
      serve: byHand((served) => accepted.resolve(served)),
    });
    const session = await open({ commitTimeoutMs: Infinity });
    await addServer();
    const controller = new AbortController();
    const request = session.request('x', { signal: controller.signal });
    await (await accepted.promise)[Symbol.asyncIterator]().next();
    controller.abort();
    await Promise.all([expect(request).rejects.toThrow('[aborted]'), once(session, 'failover')]);
    expect([await ask(session, 'a'), session.state.failovers]).toEqual(['a', 1]);
  });

  test.each(['', 'a'])("does not keep the session at a stuck 'serve' (uncommitted: '%s')", async (sent) => {
    const { open, addServer } = await startCommitPool({ serve: never });
    const session = await open({ commitTimeoutMs: 200 });
    await addServer();
    if (sent !== '') await session.send(sent);
    let reply;
    while (reply === undefined) reply = await session.request('b', { timeoutMs: 100 }).catch(() => undefined);
    expect(reply.text()).toBe(`${sent}b`);
  });
});
