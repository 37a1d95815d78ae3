import { once } from 'node:events';
import { setImmediate, setTimeout as sleep } from 'node:timers/promises';
import { until } from '@rserpool/testkit/until';
import { describe, expect, test } from 'vitest';
import { silent } from '../src/index.ts';
import type { ServedSession } from '../src/index.ts';
import { ask, echo, newUser, startElement, startRegistrar } from './world.ts';
import type { ElementOptions } from './world.ts';

const numbers = (count: number): number[] => Array.from({ length: count }, (_, index) => index);

/** The session starts at the first of two servers. */
async function startPool(options: ElementOptions, next: ElementOptions = options) {
  const registrar = await startRegistrar();
  const common = (priority: number) => ({ log: silent, policy: { name: 'priority', priority } as const });
  const first = await startElement([registrar], { ...common(2), ...options });
  await startElement([registrar], { ...common(1), ...next });
  const user = newUser([registrar], { log: silent });
  const sessionOptions = { resend: true, maxDeliveryAttempts: 2, retryDelayMs: { min: 1, max: 5 } };
  return { first, user, session: await user.openSession('TestPool', { commits: false, ...sessionOptions }) };
}

describe('a drain', () => {
  test.each([false, true])('keeps a total that is saved after each message; replies: %s', async (replies) => {
    let total = 0;
    const { first, session } = await startPool({
      async serve(served) {
        let own = 0;
        served.on('state', (state) => (own = Number(Buffer.from(state).toString())));
        served.on('drain', () => void served.close());
        for await (const message of served) {
          await setImmediate();
          const isQuestion = message.text() === 'total';
          if (!isQuestion) served.saveState(Buffer.from(String((total = ++own))));
          if (isQuestion || replies) await served.send(`${message.text()}: ${own}`);
        }
      },
    });
    const answer = (async () => {
      for await (const reply of session) if (reply.text().startsWith('total')) return reply.text();
      return 'none';
    })();
    for (const number of numbers(2_000)) await session.send(`add ${number}`);
    await until(() => total > 0);
    await first.drain(100_000);
    await session.send('total');
    expect(await answer).toBe('total: 2000');
  });

  test('that runs out of time returns the queued messages', async () => {
    const read: number[] = [];
    const reader = (delayMs: number) => async (served: ServedSession) => {
      for await (const message of served) {
        read.push(Number(message.text()));
        if (delayMs > 0) await sleep(delayMs, undefined, { ref: false });
      }
    };
    const { first, session } = await startPool({ serve: reader(100_000) }, { serve: reader(0) });
    for (const number of numbers(600)) await session.send(String(number));
    await until(() => read.length > 0);
    await first.drain(3_000);
    await until(() => read.length >= 600);
    expect(read).toEqual(numbers(600));
  });
});

test.each([0, 1_200])(
  'a state saved after the close is not delivered if its reply follows %i ms later',
  async (gapMs) => {
    let closesLeft = 1;
    const { session } = await startPool({
      async serve(served) {
        for await (const { data } of served) {
          if (closesLeft-- > 0) await served.close();
          const count = (served.state?.[0] ?? 0) + data.length;
          served.saveState(Uint8Array.of(count));
          if (served.endReason !== undefined) await sleep(gapMs);
          await served.send(String(count));
        }
      },
    });
    expect(await ask(session, 'x')).toBe('1');
  },
);

test.each<[string, (served: ServedSession) => Promise<unknown>]>([
  ['closes', (served) => served.close()],
  ['closes and then waits', (served) => served.close().then(() => sleep(20))],
  ['closes and waits for the end', (served) => Promise.all([once(served, 'end'), served.close()])],
])(
  'a poison request runs maxDeliveryAttempts times if serve replies, %s, and throws',
  async (_what, cleanUp) => {
    let runs = 0;
    const { session } = await startPool({
      async serve(served) {
        try {
          for await (const message of served) {
            if (message.text() === '{') runs++;
            await served.send(typeof JSON.parse(message.text()));
          }
        } catch (error) {
          await cleanUp(served);
          throw error;
        }
      },
    });
    await session.request('1');
    await expect(session.request('{')).rejects.toMatchObject({ code: 'gave-up' });
    expect(runs).toBe(2);
  },
);

test('a server that dies after its close loses none of its queue', async () => {
  const read: number[] = [];
  const { first, session } = await startPool({
    async serve(served) {
      for await (const message of served) {
        if (read.push(Number(message.text())) === 10) await served.close();
        if (read.length === 10) await first.abort();
      }
    },
  });
  for (const number of numbers(200)) void session.send(String(number));
  await until(() => read.length >= 200);
  expect(read).toEqual(numbers(200));
});

test('exceptions for different messages do not use up the attempts of unread ones', async () => {
  const read: number[] = [];
  const { session } = await startPool({
    async serve(served) {
      for await (const message of served)
        if (read.push(Number(message.text())) % 20 === 0) throw new Error('bad row');
    },
  });
  for (const number of numbers(190)) void session.send(String(number));
  await until(() => read.length >= 190);
  expect(read).toEqual(numbers(190));
});

test('a serve that never returns after its close does not hold the client', async () => {
  const serveForEver = async (served: ServedSession) => {
    await served[Symbol.asyncIterator]().next();
    await served.close();
    await new Promise(() => undefined);
  };
  const { session } = await startPool({ serve: serveForEver }, { serve: echo('next') });
  expect(await ask(session, 'x')).toBe('next:x');
});

describe('removeAllListeners', () => {
  test('leaks no session on either side', async () => {
    const { first, user, session } = await startPool({
      serve: (served) => echo('ok')(served.removeAllListeners()),
    });
    await session.removeAllListeners().request('x');
    await session.close();
    await until(() => first.sessions.size === 0);
    expect([first.state.sessions, user.sessions.size]).toEqual([0, 0]);
  });

  test("leaves 'drain' to a late listener", async () => {
    const { first, session } = await startPool({ serve: echo('ok') });
    await session.request('x');
    const [served] = [...first.sessions] as [ServedSession];
    const heard = new Promise<void>((resolve) => served.on('drain', resolve));
    const drained = first.drain(100_000);
    await heard;
    await new Promise<void>((resolve) => served.removeAllListeners().on('drain', resolve));
    await session.close();
    await drained;
    expect(served.endReason).toBe('closed');
  });
});
