// What the end of a server does to messages and states, and what is logged. test/releases/deploys has the combinations.
import { once } from 'node:events';
import { until } from '@rserpool/testkit/until';
import { describe, expect, test, vi } from 'vitest';
import type { Log, ServedSession, SessionOptions } from '../src/index.ts';
import { deferred, never } from '../src/waiting.ts';
import { newUser, startElement, startRegistrar } from './world.ts';
import type { ElementOptions } from './world.ts';

/** A session at a first server. The second server answers each message with its restored state and all that it has received. */
async function startPool(options: ElementOptions, sessionOptions: SessionOptions = {}) {
  const log = vi.fn<Log>();
  const registrar = await startRegistrar();
  const first = await startElement([registrar], { log, processingTimeoutMs: 100_000, ...options });
  const accepted = once(first, 'session');
  const session = await newUser([registrar], { log }).openSession('TestPool', {
    commits: false,
    ...sessionOptions,
  });
  const [served] = (await accepted) as [ServedSession];
  await startElement([registrar], {
    async serve(next) {
      const texts = [];
      for await (const message of next) {
        if (message.text() === '?') await next.send(JSON.stringify({ state: next.state?.[0], texts }));
        else texts.push(message.text());
      }
    },
  });
  return {
    first,
    session,
    served,
    warnings: (name: string) =>
      log.mock.calls.flatMap(([level, event, fields]) =>
        level === 'warn' && event === name ? [fields] : [],
      ),
    askNextServer: async (): Promise<unknown> => JSON.parse((await session.request('?')).text()),
  };
}

test.each(['drain', 'deregister'] as const)(
  'a state that is saved after the loop survives %s',
  async (stop) => {
    const started = deferred();
    async function serve(served: ServedSession) {
      const texts = [];
      served.on('drain', () => void served.close());
      for await (const message of served) {
        started.resolve();
        await until(() => served.endReason !== undefined);
        texts.push(message.text());
      }
      served.saveState(Uint8Array.of(texts.length));
    }
    const { first, session, askNextServer, warnings } = await startPool({ serve });
    await Promise.all([...['a', 'b', 'c'].map((row) => session.send(row)), started.promise]);
    await first[stop](100_000);
    expect(await askNextServer()).toEqual({ state: 3, texts: [] });
    expect(warnings('state not delivered')).toEqual([]);
  },
);

test('a loop whose queue is returned finishes its message, and saves its state', async () => {
  const [started, stored] = [deferred(), deferred()];
  async function serve(served: ServedSession) {
    const texts = [];
    for await (const message of served) {
      started.resolve();
      await stored.promise;
      texts.push(message.text());
    }
    served.saveState(Uint8Array.of(texts.length));
  }
  const { session, served, askNextServer } = await startPool({ serve });
  await Promise.all([...['a', 'b', 'c'].map((row) => session.send(row)), started.promise]);
  await served.close();
  served.returnQueue();
  stored.resolve();
  expect(await askNextServer()).toEqual({ state: 1, texts: ['b', 'c'] });
});

test("a default client's message waits while its server cleans up", async () => {
  const cleanedUp = deferred();
  const { session, served, askNextServer } = await startPool({ serve: () => cleanedUp.promise });
  await served.close();
  const sent = session.send('during');
  cleanedUp.resolve();
  await sent;
  expect(await askNextServer()).toEqual({ texts: ['during'] });
});

test.each([
  ['a new state is reported', 2, 1],
  ['the state that the client has is not', 1, 0],
])('after the client has moved, %s', async (_, lateState, warningCount) => {
  async function serve(served: ServedSession) {
    for await (const message of served) {
      if (message.text() === 'first') served.saveState(Uint8Array.of(1));
      await served.send('ok');
    }
  }
  const { session, served, warnings } = await startPool({ serve });
  for (const text of ['first', 'second']) await session.request(text);
  await Promise.all([served.close(), once(session, 'failover')]);
  served.saveState(Uint8Array.of(lateState));
  expect(warnings('state not delivered')).toHaveLength(warningCount);
});

test.each([
  [1, ['job'], 0],
  [2, [], 1],
])(
  'with %i checkpoints, the next server gets %j of an interrupted job',
  async (count, texts, warningCount) => {
    async function serve(served: ServedSession) {
      for await (const message of served) {
        for (let part = 1; part <= count; part++) served.saveState(Uint8Array.of(part));
        await served.close();
        served.saveState(Uint8Array.of(9));
        await served.send(message.data);
      }
    }
    const { session, askNextServer, warnings } = await startPool({ serve });
    await Promise.all([once(session, 'failover'), session.send('job')]);
    expect(await askNextServer()).toEqual({ state: count, texts });
    expect(warnings('job interrupted')).toHaveLength(warningCount);
  },
);

describe('a crash', () => {
  async function crashAfter(sentCount: number) {
    const read: string[] = [];
    async function serve(served: ServedSession) {
      for await (const message of served) {
        read.push(message.text());
        if (message.text() === 'confirm') await served.send('ok');
      }
    }
    const { first, session, served, warnings, askNextServer } = await startPool({ serve });
    await session.send('confirmed by the next reply');
    await session.request('confirm');
    for (let row = 0; row < sentCount; row++) await session.send('row');
    const answer = askNextServer();
    await until(() => read.includes('?'));
    served.saveState(Uint8Array.of(1)); // the acknowledgements travel with it
    await once(session, 'cookie');
    await Promise.all([first.abort(), answer]);
    return warnings('messages may be lost');
  }

  test('is reported with the number of unconfirmed messages', async () => {
    expect(await crashAfter(7)).toMatchObject([{ count: 7 }]);
  });

  test('leaves no request in doubt', async () => {
    expect(await crashAfter(0)).toEqual([]);
  });
});

test.each([true, false])(
  "the server's close returns its queue to a client with resend: %s",
  async (resend) => {
    const { session, served, askNextServer } = await startPool({ serve: () => never() }, { resend });
    const reader = served[Symbol.asyncIterator]();
    for (const text of 'abc') await session.send(text);
    await reader.next();
    await served.close();
    served.finishClose();
    expect(await once(session, 'disconnect')).toMatchObject([{ undelivered: { length: resend ? 0 : 2 } }]);
    expect(await reader.next()).toEqual({ done: true, value: undefined });
    expect(await askNextServer()).toEqual({ texts: resend ? ['b', 'c'] : [] });
  },
);
