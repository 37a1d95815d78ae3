// Which call reports the messages that a session has not delivered.
import { once } from 'node:events';
import { inspect } from 'node:util';
import { until } from '@rserpool/testkit/until';
import { describe, expect, test } from 'vitest';
import { RSerPoolError, silent } from '../src/index.ts';
import type { PoolUserOptions, ServedSession, Session, SessionOptions } from '../src/index.ts';
import { never } from '../src/waiting.ts';
import { keysOf, startCommitPool, textOf } from './commit-pool.ts';
import { ask, ignoreStalls, newUser, startElement, startRegistrar } from './world.ts';

const textsOf = ({ undelivered }: Pick<RSerPoolError, 'undelivered'>): string[] =>
  undelivered.map(({ data }) => textOf(data));

async function errorOf(promise: Promise<unknown>): Promise<RSerPoolError> {
  const outcome = await promise.catch((thrown: unknown) => thrown);
  expect(outcome).toBeInstanceOf(RSerPoolError);
  return outcome as RSerPoolError;
}

describe.each([true, false])('with commits: %s', (commits) => {
  /** The pool's only server takes no message. `strand` stops it, and leaves a message in each session. */
  async function startPool(userOptions: PoolUserOptions = {}) {
    const registrar = await startRegistrar();
    const element = await startElement([registrar], { commits, log: silent, serve: () => never() });
    const user = newUser([registrar], { log: silent, ...userOptions });
    const open = (more: SessionOptions = {}): Promise<Session> =>
      user.openSession('TestPool', {
        commits,
        timeoutMs: 60_000,
        ...(commits && { commitTimeoutMs: 50 }),
        ...more,
      });
    async function strand(...sessions: Session[]): Promise<void> {
      const sent = sessions.map(async (session, index) => {
        await once(session, 'disconnect');
        void session.send(`row ${index}`);
      });
      await Promise.all([...sent, element.abort()]);
    }
    return { user, open, strand };
  }
  /** The deadline also limits the opening, so its tests ignore stalls. */
  const failsSoon = { deadlineMs: 300 };

  test('close rejects with the messages and the cause, each time', async () => {
    const { user, open, strand } = await startPool();
    const session = await open();
    await strand(session);
    const error = await errorOf(session.close());
    expect([error.code, textsOf(error), error.lostCount]).toEqual(['undelivered', ['row 0'], 0]);
    expect(error.cause).toBeInstanceOf(RSerPoolError);
    expect(error.message).toMatch(/1 message was not delivered\. Cause: /);
    expect(inspect(error)).not.toContain('payloadProtocolId');
    expect(textsOf(await errorOf(session.close()))).toEqual(['row 0']);
    await expect(session[Symbol.asyncDispose]()).resolves.toBeUndefined();
    await expect(user.close()).resolves.toBeUndefined();
  });

  test('disposal rejects too', async () => {
    const { open, strand } = await startPool();
    const session = await open();
    await strand(session);
    expect(textsOf(await errorOf(session[Symbol.asyncDispose]()))).toEqual(['row 0']);
  });

  describe.each(['send', 'request'] as const)('after %s has rejected with the end', (method) => {
    async function startFailed() {
      ignoreStalls();
      const { user, open, strand } = await startPool();
      const session = await open(failsSoon);
      await Promise.all([once(session, 'close'), strand(session)]);
      return { user, session, earlier: await errorOf(session[method]('late')) };
    }

    test('close rejects, with that error as its cause', async () => {
      const { session, earlier } = await startFailed();
      const error = await errorOf(session.close());
      expect([error.code, textsOf(error)]).toEqual(['undelivered', ['row 0']]);
      expect(error.cause).toBe(earlier);
    });

    test.each(['disposal', "the client's close"])('%s reports the loss only with commits', async (way) => {
      const { user, session } = await startFailed();
      const closed = way === 'disposal' ? session[Symbol.asyncDispose]() : user.close();
      if (commits) expect(textsOf(await errorOf(closed))).toEqual(['row 0']);
      else await expect(closed).resolves.toBeUndefined();
    });
  });

  test("sends and requests that fail during a client's close do not excuse the loss", async () => {
    const { user, open, strand } = await startPool();
    const session = await open({ maxQueuedMessages: 1 });
    await strand(session);
    const waiting = Promise.allSettled([session.send('row 1'), session.request('?')]);
    expect(textsOf(await errorOf(user.close()))).toEqual(['row 0', 'row 1']);
    await waiting;
  });

  test('a request that has only timed out does not excuse the loss', async () => {
    const { open, strand } = await startPool();
    const session = await open();
    await strand(session);
    expect((await errorOf(session.request('?', { timeoutMs: 1 }))).code).toBe('timeout');
    expect(textsOf(await errorOf(session.close()))).toEqual(['row 0']);
  });

  test('abort gives the messages up, unless a close waits for them', async () => {
    const { open, strand } = await startPool();
    const [givenUp, awaited] = [await open(), await open()];
    await strand(givenUp, awaited);
    givenUp.abort();
    const closed = errorOf(awaited.close());
    awaited.abort();
    expect([textsOf(await givenUp.close()), textsOf(await closed)]).toEqual([['row 0'], ['row 1']]);
  });

  test("a session's signal does not", async () => {
    const { open, strand } = await startPool();
    const controller = new AbortController();
    const session = await open({ signal: controller.signal });
    await strand(session);
    controller.abort('too late');
    expect(await errorOf(session.close())).toMatchObject({
      code: 'undelivered',
      cause: { code: 'aborted', cause: 'too late' },
    });
  });

  test("a client's signal leaves the report to the application's close", async () => {
    const controller = new AbortController();
    const { user, open, strand } = await startPool({ signal: controller.signal });
    const session = await open();
    await strand(session);
    controller.abort();
    await once(session, 'close');
    expect(textsOf(await errorOf(user.close()))).toEqual(['row 0']);
  });

  test('a client reports open sessions and failed ones, and releases everything', async () => {
    ignoreStalls();
    const { user, open, strand } = await startPool();
    const [failed, waiting] = [await open(failsSoon), await open()];
    await Promise.all([once(failed, 'close'), strand(failed, waiting)]);
    expect(textsOf(await errorOf(user.close()))).toEqual(['row 0', 'row 1']);
    expect([user.sessions.size, (await user.state())?.phase]).toEqual([0, 'stopped']);
    expect(textsOf(await errorOf(failed.close()))).toEqual(['row 0']);
  });

  test('a client lists the messages of eight sessions, and counts the others', async () => {
    ignoreStalls();
    const { user, open, strand } = await startPool();
    const sessions = await Promise.all(Array.from({ length: 11 }, () => open(failsSoon)));
    const ended: Session[] = [];
    for (const session of sessions) session.on('close', () => ended.push(session));
    await strand(...sessions);
    await until(() => ended.length === sessions.length);
    ended.at(-1)?.abort();
    const { undelivered, lostCount } = await errorOf(user.close());
    expect([undelivered.length, lostCount]).toEqual([8, 2]);
  });

  test('a refused state ends the session, and no message meets an empty state', async () => {
    const seen: string[] = [];
    async function serve(served: ServedSession): Promise<void> {
      for await (const message of served) {
        seen.push(`${textOf(served.state)}+${message.text()}`);
        if (commits) await served.commit(message, { state: message.data, reply: 'ok' });
        else {
          served.saveState(message.data);
          await served.send('ok');
        }
      }
    }
    const { open, element, addServer } = await startCommitPool({ commits, serve });
    const session = await open({ commits, deadlineMs: 1_500 });
    await ask(session, '2');
    await addServer({ commits, serve, cookies: keysOf(2) });
    await Promise.all([once(session, 'disconnect'), element.abort()]);
    await session.send('3');
    await once(session, 'close');
    const error = await errorOf(session.close());
    expect([textsOf(error), error.cause, seen]).toMatchObject([['3'], { code: 'state-refused' }, ['+2']]);
    expect((await errorOf(session.request('4'))).code).toBe('state-refused');
  });
});

describe('without commits', () => {
  test('close reports a message that an earlier failover has given up', async () => {
    const { open, element, addServer } = await startCommitPool({ commits: false, serve: () => never() });
    const accepted = once(element, 'session');
    const session = await open({ commits: false, maxDeliveryAttempts: 1 });
    const [served] = (await accepted) as [ServedSession];
    await addServer({ commits: false, serve: () => never() });
    served.abort();
    await Promise.all([once(session, 'failover'), session.send('poison')]);
    const error = await errorOf(session.close());
    expect([textsOf(error), error.message]).toEqual([
      ['poison'],
      expect.stringContaining('maxDeliveryAttempts'),
    ]);
  });

  test.each([
    ['no listener', undefined, undefined],
    ['an empty listener', undefined, 'empty'],
    ['a listener that resends', undefined, 'resends'],
    ['a listener that resends, and resend: false', false, 'resends'],
  ] as const)('with %s, the next server gets each unread message once', async (_, resend, listener) => {
    const { open, element, addServer } = await startCommitPool({ commits: false, serve: () => never() });
    const session = await open({ commits: false, resend });
    if (listener !== undefined)
      session.on('failover', ({ undelivered }) => {
        if (listener === 'resends') for (const { data } of undelivered) void session.send(data);
      });
    for (const text of 'abc') await session.send(text);
    const read: string[] = [];
    await addServer({
      commits: false,
      async serve(served) {
        for await (const message of served)
          if (message.text() === '?') await served.send(read.join(''));
          else read.push(message.text());
      },
    });
    await Promise.all([once(session, 'failover'), element.deregister(60_000)]);
    expect(await ask(session, '?')).toBe('abc');
    expect(await session.close()).toEqual({ code: 'closed', undelivered: [] });
  });
});
