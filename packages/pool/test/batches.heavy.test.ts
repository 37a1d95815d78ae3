import { until } from '@rserpool/testkit/until';
import { expect, test } from 'vitest';
import type { ApplicationMessage, BatchOptions, ServedSession, Session } from '../src/index.ts';
import { deferred } from '../src/waiting.ts';
import { byHand, startCommitPool, textOf } from './commit-pool.ts';
import { ask, ignoreStalls } from './world.ts';

const joined = (batch: readonly ApplicationMessage[]): string =>
  batch.map((message) => message.text()).join('');

/** The server joins all messages into its state, and replies with that. */
async function startBatching(options: BatchOptions) {
  const batches: string[] = [];
  const sessions: ServedSession[] = [];
  async function serve(served: ServedSession): Promise<void> {
    sessions.push(served);
    let state = textOf(served.state);
    for await (const batch of served.batches(options)) {
      batches.push(joined(batch));
      state += joined(batch);
      await served.commit(batch, { state: Buffer.from(state), reply: state });
    }
  }
  return { ...(await startCommitPool({ serve })), batches, sessions };
}

async function sendAll(session: Session, text: string): Promise<void> {
  await Promise.all(Array.from(text, (character) => session.send(character)));
}

/** A session whose server the test drives by hand. */
async function openPair() {
  const accepted = deferred<ServedSession>();
  const pool = await startCommitPool({ serve: byHand((served) => accepted.resolve(served)) });
  const session = await pool.open();
  return { ...pool, session, served: await accepted.promise };
}

test('a batch ends when it is full, and at the close', async () => {
  ignoreStalls();
  const { open, batches, warnings } = await startBatching({ maxMessages: 3, maxWaitMs: 10_000 });
  const session = await open();
  await sendAll(session, 'abcdefgh');
  expect(await session.close()).toEqual({ code: 'closed', undelivered: [] });
  expect([batches, warnings.has('messages not committed')]).toEqual([['abc', 'def', 'gh'], false]);
});

test.each([0, 20])(
  'a batch ends after %i ms, so requests and a small queue keep moving',
  async (maxWaitMs) => {
    const { open, batches } = await startBatching({ maxWaitMs });
    const session = await open({ maxQueuedMessages: 2 });
    for (const character of 'abcde') await session.send(character);
    expect([await ask(session, 'f'), session.state.failovers]).toEqual(['abcdef', 0]);
    expect(batches).not.toContain('');
  },
);

test('a batch ends at 4 MiB', async () => {
  ignoreStalls();
  const { session, served } = await openPair();
  for (let count = 0; count < 5; count++) void session.send(new Uint8Array(1024 * 1024));
  const { value } = (await served.batches({ maxWaitMs: 10_000 })[Symbol.asyncIterator]().next()) as {
    value: unknown[];
  };
  expect(value).toHaveLength(4);
});

test('a drain commits the incomplete batch', async () => {
  ignoreStalls();
  const { open, element, batches, warnings } = await startBatching({ maxMessages: 3, maxWaitMs: 10_000 });
  const session = await open();
  await sendAll(session, 'abcde');
  await until(() => batches.length === 1);
  await element.drain(2_000);
  await until(() => session.state.messagesQueued === 0);
  expect([batches, warnings.has('messages not committed')]).toEqual([['abc', 'de'], false]);
});

test.each(['abort', 'reject'] as const)(
  '%s drops the incomplete batch, and the next server gets it',
  async (method) => {
    ignoreStalls();
    const { open, batches, sessions } = await startBatching({ maxMessages: 3, maxWaitMs: 10_000 });
    const session = await open();
    await sendAll(session, 'abcde');
    await until(() => session.state.messagesQueued === 2);
    sessions[0]?.[method]();
    expect([await ask(session, 'f'), batches]).toEqual(['abcdef', ['abc', 'def']]);
  },
);

test('a break loses nothing, so both kinds of loop can alternate', async () => {
  ignoreStalls();
  const { session, served } = await openPair();
  await sendAll(session, 'abcdefg');
  const closed = session.close();
  const batches = served.batches({ maxMessages: 2, maxWaitMs: 10_000 });
  const read = [];
  for (let round = 0; round < 3; round++) {
    for await (const batch of batches) {
      read.push(joined(batch));
      await served.commit(batch);
      break;
    }
    for await (const message of served) {
      read.push(message.text());
      await served.commit(message);
      break;
    }
  }
  expect([read, (await closed).undelivered]).toEqual([['ab', 'c', 'de', 'f', 'g'], []]);
});

test('a loop that is left while it waits takes no later message, and concurrent reads keep their order', async () => {
  ignoreStalls();
  const { session, served } = await openPair();
  const batches = served.batches({ maxMessages: 2, maxWaitMs: 10_000 });
  const left = batches[Symbol.asyncIterator]();
  const pending = left.next();
  await Promise.resolve();
  await left.return?.();
  await sendAll(session, 'abcd');
  expect((await pending).done).toBe(true);
  const loop = batches[Symbol.asyncIterator]();
  const results = await Promise.all([loop.next(), loop.next()]);
  expect(results.map((result) => result.done !== true && joined(result.value))).toEqual(['ab', 'cd']);
});

test('wrong options are an error at once', async () => {
  const { served } = await openPair();
  for (const options of [
    { maxMessages: 0 },
    { maxMessages: NaN },
    { maxWaitMs: 10_001 },
    { maxWaitMs: -1 },
    { maxBytes: 1 },
    100,
    null,
  ])
    expect(() => served.batches(options as BatchOptions)).toThrow('[invalid-argument]');
});
