import { once } from 'node:events';
import { setTimeout as sleep } from 'node:timers/promises';
import { until } from '@rserpool/testkit/until';
import { describe, expect, onTestFinished, test, vi } from 'vitest';
import type {
  ApplicationMessage,
  CommitOptions,
  Log,
  ServedSession,
  Session,
  SessionOptions,
} from '../src/index.ts';
import { deferred, never } from '../src/waiting.ts';
import { ask, ignoreStalls, newUser, startElement, startRegistrar, undeliveredBy } from './world.ts';
import type { ElementOptions } from './world.ts';

const textOf = (bytes: Uint8Array = new Uint8Array()) => Buffer.from(bytes).toString();
const keys = (byte: number) => ({ keys: new Map([[1, Buffer.alloc(32, byte)]]), sealingKeyId: 1 });

/** The state is all messages joined, so it shows losses, repeats and their order. */
async function join(served: ServedSession, onMessage?: (text: string) => unknown): Promise<void> {
  let joined = textOf(served.state);
  for await (const message of served) {
    await onMessage?.(message.text());
    joined += message.text();
    await served.commit(message, { state: Buffer.from(joined), reply: joined });
  }
}

async function startPool(options: ElementOptions = {}) {
  const warnings = new Map<string, string>();
  const log: Log = (level, event, fields) => {
    if (level === 'warn' || level === 'error') warnings.set(event, String(fields?.['text']));
  };
  const registrar = await startRegistrar();
  const shared = { log, timing: { closeTimeoutMs: 60_000 } };
  const addServer = (more: ElementOptions = {}) =>
    startElement([registrar], { ...shared, commits: true, cookies: keys(1), serve: join, ...more });
  const element = await addServer(options);
  const user = newUser([registrar], shared);
  const open = async (more: SessionOptions = {}) => {
    const defaults = { commits: true, retryDelayMs: { min: 1, max: 20 }, timeoutMs: 60_000 };
    const session = await user.openSession('TestPool', { ...defaults, ...more });
    onTestFinished(() => session.abort());
    return session;
  };
  return { element, user, warnings, addServer, open };
}

async function readAll(session: Session): Promise<string[]> {
  const texts = [];
  for await (const message of session) texts.push(message.text());
  return texts;
}

test.each([
  ['no failure', [100, 100, 50]],
  ['a failure in the last batch', [100, 100, 50, 50]],
])('a loop that collects its own batches needs no timer, with %s', async (fault, expectedSizes) => {
  const batches: number[][] = [];
  async function upsert(batch: number[]) {
    await sleep(20);
    if (batches.push(batch) === 3 && fault !== 'no failure') throw new Error('the database is away');
  }
  async function serve(served: ServedSession) {
    const batch: ApplicationMessage[] = [];
    async function flush() {
      const messages = batch.splice(0);
      await upsert(messages.map((message) => Number(message.text())));
      await served.commit(messages);
    }
    for await (const message of served) if (batch.push(message) === 100) await flush();
    if (batch.length > 0) await flush();
  }
  const { open } = await startPool({ processingTimeoutMs: 1, serve });
  const rows = Array.from({ length: 250 }, (_, index) => index);
  const session = await open();
  for (const row of rows) await session.send(`${row}`);
  expect(await session.close()).toEqual({ code: 'closed', undelivered: [] });
  expect(batches.map(({ length }) => length)).toEqual(expectedSizes);
  expect([...new Set(batches.flat())]).toEqual(rows);
});

describe('replies', () => {
  test('go to their requests or to the loop, also during a close', async () => {
    const { open, warnings } = await startPool();
    const session = await open();
    const streamed = readAll(session);
    const results = Promise.all([ask(session, 'a'), session.send('b'), ask(session, 'c'), session.send('d')]);
    const closed = session.close();
    await expect(session.request('e')).rejects.toMatchObject({ code: 'closed' });
    await expect(session.send('f')).rejects.toMatchObject({ code: 'closed' });
    expect(await closed).toEqual({ code: 'closed', undelivered: [] });
    expect(await results).toEqual(['a', undefined, 'abc', undefined]);
    expect(await streamed).toEqual(['ab', 'abcd']);
    expect(warnings.has('messages not committed')).toBe(false);
  });

  test("can be read after the client's close, which fails over", async () => {
    let readCount = 0;
    const { open, user } = await startPool({
      serve: (served) => join(served, () => ++readCount === 500 && served.abort()),
    });
    const session = await open();
    for (let count = 0; count < 1_000; count++) await session.send('x');
    await user.close();
    const lengths = (await readAll(session)).map(({ length }) => length);
    expect(lengths).toEqual(Array.from({ length: 1_000 }, (_, index) => index + 1));
    expect(session.state.failovers).toBe(1);
  });

  test('answer the last message of a batch, and a plain message answers none', async () => {
    const { open } = await startPool({
      async serve(served) {
        const batch = [];
        for await (const message of served) batch.push(message);
        await served.send('plain');
        await served.commit(batch, { reply: served.endReason });
      },
    });
    const session = await open();
    const replies = Promise.all([ask(session, 'a'), ask(session, 'b')]);
    await session.close();
    expect([await replies, await readAll(session)]).toEqual([['', 'closed'], ['plain']]);
  });
});

test('an abort withdraws a request at once, unless it is committed', async () => {
  const session = await (await startPool()).open();
  const controller = new AbortController();
  session.once('cookie', () => controller.abort());
  const requests = ['a', 'b'].map((text) => session.request(text, { signal: controller.signal }));
  const results = await Promise.allSettled(requests);
  expect(results.map(({ status }) => status)).toEqual(['fulfilled', 'rejected']);
  expect(await ask(session, 'c')).toBe('ac');
});

test('two timeouts in a row also reject the requests that have used half of their time', async () => {
  ignoreStalls();
  const { open } = await startPool({ serve: (served) => join(served, (text) => text === 'slow' && never()) });
  const session = await open();
  const request = (text: string, timeoutMs: number) =>
    session.request(text, { timeoutMs }).then((reply) => reply.text(), String);
  const results = [request('slow', 500), request('slow', 600), request('a', 1_100), request('b', 60_000)];
  expect(await Promise.all(results)).toEqual([
    expect.stringMatching(/raise 'timeoutMs'.*after 500 ms/),
    expect.stringMatching(/after 600 ms/),
    expect.stringMatching(/two others have timed out/),
    'b',
  ]);
});

test('a backlog of synchronous work does not hold back its commits', async () => {
  const seenByClient: number[] = [];
  const block = () => {
    Atomics.wait(new Int32Array(new SharedArrayBuffer(4)), 0, 0, 12);
    seenByClient.push(session.state.messagesReceived);
  };
  const { open } = await startPool({
    async serve(served) {
      await until(() => served.endReason === 'closed');
      await join(served, block);
    },
  });
  const session: Session = await open();
  for (let count = 0; count < 20; count++) await session.send('x');
  await session.close();
  expect(seenByClient).toHaveLength(20);
  expect(seenByClient.at(-1)).toBeGreaterThan(0);
});

test.each(['plain', keys(1)] as const)('an empty state replaces the previous one (%#)', async (cookies) => {
  const { open } = await startPool({
    cookies,
    async serve(served) {
      for await (const message of served)
        await served.commit(message, { state: message.data.subarray(1), reply: `${served.state?.length}` });
    },
  });
  const session = await open();
  for (const text of ['long', '-']) await session.request(text);
  session.failover();
  expect(await ask(session, '-')).toBe('0');
});

describe("the server's close", () => {
  test('ends the loop after its message, and a commit in a finally block counts', async () => {
    const busy = deferred();
    const { open, element, addServer } = await startPool({
      async serve(served) {
        const batch = [];
        try {
          for await (const message of served) {
            if (batch.push(message) < 2) continue;
            busy.resolve();
            await once(served, 'drain');
            await served.close();
          }
        } finally {
          await served.commit(batch, { state: Buffer.from(`${batch.length} ${served.endReason} `) });
        }
      },
    });
    const session = await open();
    for (const text of 'abcd') await session.send(text);
    const closed = session.close();
    await Promise.all([busy.promise, addServer()]);
    await Promise.all([element.drain(60_000), closed]);
    expect(await readAll(session)).toEqual(['2 closed-by-server c', '2 closed-by-server cd']);
  });

  test.each(['drain', 'close'])('cuts off a stuck message in a %s, which then runs again', async (how) => {
    const stuck = deferred<ServedSession>();
    const { open, element, addServer, warnings } = await startPool({
      timing: { closeTimeoutMs: 50 },
      serve: (served) =>
        join(served, async (text) => {
          if (text !== 'b') return;
          stuck.resolve(served);
          await never();
        }),
    });
    const session = await open();
    const replies = Promise.all(['a', 'b', 'c'].map((text) => ask(session, text)));
    const [served] = await Promise.all([stuck.promise, addServer()]);
    await (how === 'drain' ? element.drain(200) : served.close());
    expect(await replies).toEqual(['a', 'ab', 'abc']);
    await until(() => warnings.has('messages not committed'));
  });
});

test('a poison message ends the session, even if serve closes it in finally', async () => {
  let failureCount = 0;
  const poison = (text: string) => {
    if (text === 'c') throw new Error(`failure ${++failureCount}`);
  };
  const { open, warnings } = await startPool({
    serve: (served) => join(served, poison).finally(() => served.close()),
  });
  const session = await open({ maxDeliveryAttempts: 2 });
  session.on('close', () => undefined);
  for (const text of 'abcd') await session.send(text);
  await expect(session.request('e')).rejects.toThrow(/message 3 .*2 servers in a row.*To skip a bad message/);
  await expect(session.send('f')).rejects.toMatchObject({ code: 'gave-up' });
  const { texts } = await undeliveredBy(session.close());
  expect([texts, failureCount]).toEqual([['c', 'd'], 2]);
  expect(warnings.get('messages not delivered')).toMatch(/maxDeliveryAttempts/);
});

test('a server with another key does not call serve, and the session waits for one with the right key', async () => {
  const { open, element, addServer, warnings } = await startPool();
  const session = await open();
  await session.request('a');
  const serve = vi.fn();
  await addServer({ cookies: keys(2), serve });
  await element.abort();
  const reply = ask(session, 'b');
  await until(() => warnings.has('state refused'));
  await addServer();
  expect([await reply, serve.mock.calls]).toEqual(['ab', []]);
});

describe('mistakes', () => {
  test('in a commit throw, and change nothing', async () => {
    const read = deferred<[ServedSession, ApplicationMessage[]]>();
    const { open } = await startPool({
      async serve(served) {
        const batch = [];
        for await (const message of served) batch.push(message);
        read.resolve([served, batch]);
        await once(served, 'end');
      },
    });
    const session = await open();
    await expect(session.send('x', { streamId: 1 })).rejects.toThrow(/only stream 0/);
    await expect(session.request('x', { streamId: 1 })).rejects.toThrow(/only stream 0/);
    for (const text of 'ab') await session.send(text);
    const closed = session.close();
    const [served, batch] = await read.promise;
    const [first, second] = batch;
    const state = Buffer.from('x');
    const mistakes: [unknown, unknown, RegExp][] = [
      [second, {}, /message 2 cannot be committed before message 1/],
      [[first, first], {}, /message 1 is committed twice/],
      [{ ...first }, {}, /expected a message of this session/],
      [undefined, {}, /expected a message of this session/],
      [[], { reply: 'x' }, /a reply needs a message/],
      [first, state, /commit: expected/],
      [first, { stat: state }, /stat/],
      [first, { state: 7 }, /Uint8Array/],
      [first, { state: { privat: state } }, /Uint8Array/],
      [first, { state: { private: Buffer.alloc(70_000) } }, /got 70000 bytes/],
      [first, { state: Buffer.alloc(70_000) }, /got 70000 bytes/],
      [first, { state, reply: '' }, /non-empty/],
      [first, { state, reply: Buffer.alloc(2_000_000) }, /got 2000000/],
    ];
    for (const [messages, options, text] of mistakes) {
      const commit = () => served.commit(messages as ApplicationMessage, options as CommitOptions);
      expect(commit).toThrow(text);
      expect(commit).toThrow(expect.objectContaining({ code: 'invalid-argument' }));
    }
    expect(() => served.saveState(state)).toThrow(/pass the state to session.commit/);
    await expect(served.send('x', { streamId: 1 })).rejects.toThrow(/only stream 0/);
    await served.commit([], { state });
    await served.commit(batch);
    expect(await closed).toEqual({ code: 'closed', undelivered: [] });
    expect(session.state).toMatchObject({ cookie: undefined, failovers: 0, messagesReceived: 0 });
  });

  test('in the options are rejected', async () => {
    const { open } = await startPool();
    await expect(open({ resend: false })).rejects.toThrow(/resend.*commits/);
    await expect(open({ commits: false, commitTimeoutMs: 1 })).rejects.toThrow(/commits: false/);
  });
});
