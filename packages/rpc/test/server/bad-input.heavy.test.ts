// A client that writes the messages of calls itself, and makes mistakes.
import { once } from 'node:events';
import { readReply } from '@rserpool/rpc-engine';
import { until } from '@rserpool/testkit/until';
import { expect, test } from 'vitest';
import { never } from '../../../pool/src/waiting.ts';
import { newUser } from '../../../pool/test/world.ts';
import { silent } from '../../src/index.ts';
import { servedPool, type ServerOptions } from '../calls-world.ts';

const mebibyte = 1_048_576;
const hello = { type: 'hello', version: 6, session: 'x', hasState: false, state: 0, workingMs: 600_000 };
const call = { type: 'call', id: 1, method: 'add', attempt: 1, received: 0, taken: 0 };

class Counter {
  count = 0;
  add(): number {
    return ++this.count;
  }
  wait(): Promise<void> {
    return never();
  }
}

async function start(handlers: object = Counter, options: ServerOptions = {}) {
  const { pool, registrars } = await servedPool(handlers as typeof Counter, options);
  const stranger = await newUser([], { registrars, log: silent }).openSession('Pool', {
    commits: false,
    resend: false,
  });
  const greet = async (more = {}): Promise<void> => {
    const reply = await stranger.request(JSON.stringify({ ...hello, ...more }));
    expect(JSON.parse(reply.text())).toMatchObject({ type: 'welcome', version: 6 });
  };
  return { pool, stranger, greet };
}

test.each([
  ['text instead of a greeting', false, 'hello?'],
  ['a greeting without a name', false, JSON.stringify({ ...hello, session: undefined })],
  ['text after its greeting', true, 'hello?'],
  ['a call with a broken input', true, `${JSON.stringify(call)}\n{`],
  ['a call with a negative number', true, JSON.stringify({ ...call, id: -1 })],
])('a client that sends %s is sent away, and others notice nothing', async (_, greets, message) => {
  const { pool, stranger, greet } = await start();
  const counter = pool.session();
  await counter.add();
  if (greets) await greet();
  const left = once(stranger, 'disconnect');
  await stranger.send(message);
  expect(await left).toMatchObject([{ reason: 'rejected' }]);
  expect(await counter.add()).toBe(2);
});

/** The send and receive buffers of the transport hold calls that the server has not read: 2 MiB over SCTP, and over TCP what the kernel grants. */
const maxBufferedBytes = 8 * mebibyte;

// The limits are `maxWaitingBytes` and `maxWaitingBytesBesideReaders` of the call engine's client-link.ts. The second applies here because
// the first call of a session waits until the client acknowledges the new state, which this one never does.
test.each([
  [4, 'a handler', new Counter(), undefined],
  [32, 'an acknowledgement', Counter, 1],
])('a server stops reading when %i MiB of calls wait for %s', async (limit, _, handlers, session) => {
  const { stranger, greet } = await start(handlers, { maxConcurrentCalls: 1, maxQueuedCalls: 100_000 });
  await greet();
  if (session !== undefined) await stranger.send(JSON.stringify({ type: 'open', session }));
  await stranger.send(JSON.stringify({ ...call, session, method: 'wait' }));
  const input = JSON.stringify('x'.repeat(10_000));
  const countedBytesOfCall = input.length + 512;
  let sentBytes = 0;
  let isBlocked = false;
  void (async () => {
    for (let id = 2; ; id++) {
      const timer = setTimeout(() => (isBlocked = true), 500);
      await stranger.send(`${JSON.stringify({ ...call, session, id })}\n${input}`);
      clearTimeout(timer);
      isBlocked = false;
      sentBytes += countedBytesOfCall;
    }
  })().catch(() => undefined); // the end of the test closes the session
  await until(() => isBlocked && sentBytes > limit * mebibyte);
  expect(sentBytes).toBeLessThan(limit * mebibyte + maxBufferedBytes);
});

test('a server gives signs of life, and sheds the calls that keep an acknowledgement from it', async () => {
  const { stranger, greet } = await start();
  await greet({ workingMs: 1 });
  await stranger.send(JSON.stringify({ type: 'open', session: 1 }));
  const types = new Set<string>();
  void (async () => {
    for await (const reply of stranger) {
      types.add(String(readReply(reply)?.head.type));
    }
  })().catch(() => undefined); // the end of the test closes the session
  const input = JSON.stringify('x'.repeat(500_000));
  for (let id = 1; id <= 90; id++)
    await stranger.send(`${JSON.stringify({ ...call, session: 1, id })}\n${input}`);
  await until(() => expect([...types].sort()).toEqual(['error', 'progress', 'working']));
});
