// Guarantees of docs/rserpool/messages.md that the generated programs of message-programs.ts do not cover.
import { once } from 'node:events';
import { until } from '@rserpool/testkit/until';
import { assert, describe, expect, onTestFinished, test, vi } from 'vitest';
import { NodeHost, silent } from '../src/index.ts';
import type { ApplicationMessage, ServedSession, Session } from '../src/index.ts';
import { never } from '../src/waiting.ts';
import { echo, newUser, startElement, startRegistrar } from './world.ts';

/** One session, whose server side the test drives itself. */
async function startPool(commits: boolean) {
  const common = { log: silent, timing: { closeTimeoutMs: 60_000 } };
  const registrar = await startRegistrar();
  const accepted: ServedSession[] = [];
  function serve(served: ServedSession): Promise<never> {
    accepted.push(served);
    return never();
  }
  async function nextServed(): Promise<ServedSession> {
    await until(() => accepted.length > 0);
    const served = accepted.shift();
    assert(served);
    return served;
  }
  const element = await startElement([registrar], { ...common, commits, cookies: 'plain', serve });
  const user = newUser([registrar], common);
  const session = await user.openSession('TestPool', { commits, retryDelayMs: { min: 1, max: 5 } });
  onTestFinished(() => session.abort());
  return { element, session, nextServed };
}

async function read(session: Session | ServedSession): Promise<ApplicationMessage> {
  for await (const message of session) return message;
  throw new Error('The session has ended.');
}

test('with commits, a buffer can be reused at once, although its data is needed after a failover', async () => {
  const { session, nextServed } = await startPool(true);
  const [requested, sent] = [Buffer.from('requested'), Buffer.from('sent')];
  const pending = Promise.all([session.request(requested), session.send(sent)]);
  for (const buffer of [requested, sent]) buffer.fill(0);
  (await nextServed()).abort();

  const second = await nextServed();
  const request = await read(second);
  expect(request.text()).toBe('requested');
  const [state, reply] = [Buffer.from('state'), Buffer.from('reply')];
  const committed = second.commit(request, { state, reply });
  for (const buffer of [state, reply]) buffer.fill(0);
  await committed;
  const [answer] = await pending;
  expect(answer.text()).toBe('reply');
  second.abort();

  const third = await nextServed();
  expect(Buffer.from(third.state ?? []).toString()).toBe('state');
  expect((await read(third)).text()).toBe('sent');
});

test('session.state holds the restored state, and a commit does not change it', async () => {
  const { session, nextServed } = await startPool(true);
  async function commitState(served: ServedSession, state: string): Promise<void> {
    const reply = session.request('next');
    await served.commit(await read(served), { state: Buffer.from(state), reply: 'done' });
    await reply;
  }
  const first = await nextServed();
  await commitState(first, 'one');
  expect(first.state).toBeUndefined();
  first.abort();

  const second = await nextServed();
  await commitState(second, 'two');
  expect(Buffer.from(second.state ?? []).toString()).toBe('one');
});

describe.each([true, false])('with commits: %s', (commits) => {
  test('a message has from 1 byte to 1 MiB', async () => {
    const { session, nextServed } = await startPool(commits);
    const served = await nextServed();
    for (const sizeBytes of [0, 2 ** 20 + 1])
      await expect(async () => session.send(Buffer.alloc(sizeBytes))).rejects.toMatchObject({
        code: 'invalid-argument',
      });
    for (const sizeBytes of [1, 2 ** 20]) {
      const [, message] = await Promise.all([session.send(Buffer.alloc(sizeBytes)), read(served)]);
      expect(message.data.length).toBe(sizeBytes);
    }
  });

  test('received messages can be kept and modified', async () => {
    const { session, nextServed } = await startPool(commits);
    const served = await nextServed();
    const numbers = Array.from({ length: 100 }, (_, index) => index);
    const kept = [];
    for (const number of numbers) {
      await session.send(Buffer.alloc(3_000, number));
      const { data } = await read(served);
      kept.push(data.fill(255, 1));
    }
    expect(kept.map((data) => [...new Set(data)])).toEqual(numbers.map((number) => [number, 255]));
  });

  test('a client that never reads still gets its events', async () => {
    const { session, nextServed } = await startPool(commits);
    const events: string[] = [];
    for (const event of ['disconnect', 'failover', 'close'] as const)
      session.on(event, () => events.push(event));
    const served = await nextServed();
    await served.send('unread');
    await until(() => session.state.messagesReceived === 1);
    served.abort();
    await once(session, 'failover');
    session.abort();
    await until(() => expect(events).toEqual(['disconnect', 'failover', 'close']));
  });
});

test('by default, a drain closes its sessions after four fifths of 10 seconds', async () => {
  const { element, nextServed } = await startPool(false);
  const served = await nextServed();
  const setTimer = vi.spyOn(NodeHost.prototype, 'setTimer');
  onTestFinished(() => setTimer.mockRestore());
  const draining = once(served, 'drain');
  const drained = element.drain();
  await draining;
  expect(served.endReason).toBeUndefined();
  const timers = setTimer.mock.calls.filter(([delayMs]) => delayMs === 8_000);
  expect(timers).toHaveLength(1);
  for (const [, onExpiry] of timers) onExpiry();
  await drained;
  expect(served.endReason).toBe('closed-by-server');
});

test('await using closes sessions, clients, servers and registrars', async () => {
  const dispose = (resource: AsyncDisposable) => resource[Symbol.asyncDispose]();
  const registrar = await startRegistrar();
  const element = await startElement([registrar], { serve: echo('') });
  const user = newUser([registrar]);
  const session = await user.openSession('TestPool', { commits: false });

  await dispose(session);
  await expect(session.send('late')).rejects.toMatchObject({ code: 'closed' });
  await dispose(user);
  await expect(user.resolve('TestPool')).rejects.toMatchObject({ code: 'closed' });
  const witness = await startElement([registrar], { pool: 'Other', serve: never, log: silent });
  await dispose(element);
  await until(() => expect(registrar.state.pools).toHaveLength(1));
  await dispose(registrar);
  await until(() => expect(witness.state.home).toBeUndefined());
});
