import { once } from 'node:events';
import { until } from '@rserpool/testkit/until';
import { expect, test } from 'vitest';
import type { ServedSession, Session } from '../src/index.ts';
import { deferred } from '../src/waiting.ts';
import { startCommitPool, textOf } from './commit-pool.ts';
import { ask } from './world.ts';

const failure = { code: 'bad-file', message: 'The column cents is missing.' };
const failed = { name: 'RSerPoolError', code: 'session-failed', failure };

/** Two servers, which join the messages in the state, and fail at '!' once `mayFail` has resolved. `read` has what both have read. */
async function startFailingPool(mayFail: Promise<void> = Promise.resolve()) {
  const read: string[] = [];
  async function serve(served: ServedSession): Promise<void> {
    let joined = textOf(served.state);
    for await (const message of served) {
      read.push(message.text());
      if (message.text() === '!') await mayFail.then(() => served.fail(failure));
      joined += message.text();
      await served.commit(message, { state: Buffer.from(joined), reply: joined });
    }
  }
  const pool = await startCommitPool({ serve });
  await pool.addServer({ serve });
  return { ...pool, read };
}

async function readAll(session: Session, texts: string[] = []): Promise<void> {
  for await (const message of session) texts.push(message.text());
}

test('earlier commits count, later ones do not, and no message is delivered again', async () => {
  const mayFail = deferred();
  const { open, read } = await startFailingPool(mayFail.promise);
  const session = await open({ source: 'letters' });
  const closed = once(session, 'close');
  await session.send('a', { position: 1 });
  await session.send('!', { position: 2 });
  const request = session.request('b');
  mayFail.resolve();

  await expect(request).rejects.toMatchObject(failed);
  await expect(request).rejects.toThrow("'bad-file': The column cents is missing.");
  await expect(session.send('c')).rejects.toMatchObject(failed);
  await expect(session.request('c')).rejects.toMatchObject(failed);
  const replies: string[] = [];
  await expect(readAll(session, replies)).rejects.toMatchObject(failed);
  expect(await closed).toMatchObject([{ code: 'session-failed', failure, undelivered: [{ position: 2 }] }]);
  expect([read, replies, session.state.failovers]).toEqual([['a', '!'], ['a'], 0]);

  const resumed = await open({ from: session.save(), source: 'letters' });
  expect([resumed.position, await ask(resumed, 'B')]).toEqual([1, 'aB']);
});

test('a send that waits for room reports it', async () => {
  const { open } = await startFailingPool();
  const session = await open({ maxQueuedMessages: 1 });
  await session.send('a');
  await expect(session.send('!')).rejects.toMatchObject(failed);
});

test('close reports it, with the undelivered messages', async () => {
  const { open } = await startFailingPool();
  const session = await open();
  await session.send('!', { position: 1 });
  await expect(session.close()).rejects.toMatchObject({ ...failed, undelivered: [{ position: 1 }] });
});

test('close reports it even if a request has, whose error is the cause', async () => {
  const session = await (await startFailingPool()).open();
  await session.send('!', { position: 1 });
  const cause = await session.request('ping').catch((thrown: unknown) => thrown);
  await expect(session.close()).rejects.toMatchObject({ ...failed, cause, undelivered: [{ position: 1 }] });
});

test("the client's close reports it for a session that nobody has closed", async () => {
  const { open, user } = await startCommitPool({ serve: (served) => served.fail(failure) });
  const session = await open();
  await until(() => session.state.phase === 'closed');
  await expect(user.close()).rejects.toMatchObject(failed);
});

test('close reports it even if the server has just committed the last message', async () => {
  const { open } = await startCommitPool({
    async serve(served) {
      const messages = [];
      for await (const message of served) messages.push(message);
      void served.commit(messages);
      served.fail(failure);
    },
  });
  const session = await open();
  await session.send('a', { position: 1 });
  await expect(session.close()).rejects.toMatchObject({ ...failed, undelivered: [] });
  expect(session.position).toBe(1);
});

test('a server can fail a session before its first message, also a resumed one', async () => {
  const { open, element, addServer } = await startCommitPool();
  const first = await open();
  await first.request('a');
  const from = first.save();
  first.abort();
  await element.drain();
  await addServer({ serve: (served) => served.fail(failure) });
  for (const session of [await open(), await open({ from })])
    await expect(readAll(session)).rejects.toMatchObject(failed);
});

test('a server can commit the start of a batch, and fail at the rest', async () => {
  const batches: string[] = [];
  const ended = deferred<unknown>();
  const { open, warnings } = await startCommitPool({
    async serve(served) {
      served.on('end', () => ended.resolve(served.endReason));
      for await (const batch of served.batches({ maxMessages: 3, maxWaitMs: 10_000 })) {
        batches.push(batch.map((message) => message.text()).join(''));
        await served.commit(batch.slice(0, 2));
        served.fail(failure);
      }
    },
  });
  const session = await open();
  await Promise.all(['a', 'b', '!', 'c', 'd', 'e'].map((text) => session.send(text, { position: text })));
  await expect(readAll(session)).rejects.toMatchObject(failed);
  expect([await ended.promise, batches, session.position]).toEqual(['closed-by-server', ['ab!'], 'b']);
  expect(warnings.has('messages not committed')).toBe(false);
});

test('a draining server can fail a session that it has begun to close', async () => {
  const hasRead = deferred<string>();
  const { open, element, addServer } = await startCommitPool({
    async serve(served) {
      served.on('drain', () => void served.close());
      try {
        for await (const message of served) hasRead.resolve(message.text());
      } catch {
        served.fail(failure);
      }
    },
  });
  const session = await open();
  const outcome = session.request('!').catch((error: unknown) => error);
  await hasRead.promise;
  await addServer();
  await element.drain(60_000);
  expect(await outcome).toMatchObject(failed);
});

test("only an error's code and message are sent, bounded, and escaped wherever they are printed", async () => {
  const message = `\u001b[2J\n${'€'.repeat(2_000)}`;
  const error = Object.assign(new Error(message), { code: 'timeout', secret: 'hunter2' });
  const { open, warnings } = await startCommitPool({ serve: (served) => served.fail(error) });
  const request = (await open()).request('a');
  await expect(request).rejects.toHaveProperty('code', 'session-failed');
  await expect(request).rejects.toHaveProperty('failure', {
    code: 'timeout',
    message: message.slice(0, 5 + 1_363),
  });
  await expect(request).rejects.toThrow("'timeout': \\u{1b}[2J\\u{a}€");
  expect(warnings.get('session failed')).toMatch(/'timeout': \\u\{1b\}\[2J\\u\{a\}€{995}$/);
});

test('a wrong argument throws, and leaves the session open', async () => {
  const { open } = await startCommitPool({
    async serve(served) {
      const codes = [7, '', 'x'.repeat(101)].map((code) => ({ code, message: '' }));
      for (const given of [undefined, 'text', new Error('no code'), { code: 'no-message' }, ...codes])
        expect(() => served.fail(given as never)).toThrow(/invalid-argument.*fail/);
      for await (const message of served) await served.commit(message, { reply: 'open' });
    },
  });
  expect(await ask(await open(), 'a')).toBe('open');
});

test('a failure that comes too late is logged', async () => {
  const { open, warnings } = await startCommitPool({
    serve: (served) => once(served, 'end').then(() => served.fail(failure)),
  });
  await (await open()).close();
  await until(() => expect(warnings.get('failure not delivered')).toMatch("'bad-file'"));
});

test('it throws in a session without commits', async () => {
  const { open, warnings } = await startCommitPool({
    commits: false,
    resumable: undefined,
    serve: (served) => served.fail(failure),
  });
  void open({ commits: false }).catch(() => undefined);
  await until(() => expect(warnings.get('serve threw')).toMatch('only a session with commits'));
});
