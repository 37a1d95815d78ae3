import { once } from 'node:events';
import { until } from '@rserpool/testkit/until';
import { describe, expect, test } from 'vitest';
import type {
  ApplicationMessage,
  DeriveState,
  ServedSession,
  Session,
  SessionOptions,
} from '../src/index.ts';
import { byHand, keysOf, startCommitPool, textOf } from './commit-pool.ts';
import type { ElementOptions } from './world.ts';

const bytes = (text: string): Buffer => Buffer.from(text);

async function next(session: Session | ServedSession): Promise<ApplicationMessage> {
  return (await session[Symbol.asyncIterator]().next()).value ?? expect.fail('the session has ended');
}

/** A session whose server's side the test drives. `served()` is the latest one. */
async function start(sessionOptions: SessionOptions = {}, serverOptions: ElementOptions = {}) {
  const all: ServedSession[] = [];
  const pool = await startCommitPool({ serve: byHand((served) => all.push(served)), ...serverOptions });
  const served = (): ServedSession => all.at(-1) ?? expect.fail();
  /** @returns the server's side that the action begins */
  const begun = async (action: () => unknown): Promise<ServedSession> => {
    const count = all.length;
    await action();
    await until(() => all.length > count);
    return served();
  };
  const session = await pool.open(sessionOptions);
  await until(() => all.length === 1);
  const moved = (): Promise<ServedSession> => begun(() => session.failover());
  const resumed = (from: string): Promise<ServedSession> => begun(() => pool.open({ from, source: false }));
  return { ...pool, session, served, begun, moved, resumed };
}

describe('a checkpoint', () => {
  test('can be the first state, and reaches the next server and tokens', async () => {
    const { session, served, moved, resumed } = await start();
    served().saveState(bytes('step 1'));
    await once(session, 'cookie');
    expect(textOf((await moved()).state)).toBe('step 1');
    expect(textOf((await resumed(session.save())).state)).toBe('step 1');
  });

  test('passes the guard against replays, and keeps the position', async () => {
    const { session, served, moved } = await start({}, { resumable: false });
    await session.send('job', { position: 7 });
    await served().commit(await next(served()));
    for (const step of ['1', '2', '3']) {
      served().saveState(bytes(step));
      await once(session, 'cookie');
      expect([textOf((await moved()).state), session.position]).toEqual([step, 7]);
    }
  });

  test('is refused between reading and committing, but not for an unread message', async () => {
    const { session, served, moved } = await start();
    for (const text of 'ab') await session.send(text);
    const first = await next(served());
    expect(() => served().saveState(bytes('early'))).toThrow(/invalid-argument.*not committed yet/);
    await served().commit(first);
    served().saveState(bytes('after a'));
    await once(session, 'cookie');
    const successor = await moved();
    expect([textOf(successor.state), (await next(successor)).text()]).toEqual(['after a', 'b']);
  });

  test('is allowed while a batch is still being collected', async () => {
    const { session, served, element } = await start();
    const batch = served().batches({ maxMessages: 2, maxWaitMs: 10_000 })[Symbol.asyncIterator]().next();
    await session.send('a');
    await until(() => [...element.sessions][0]?.commitBacklog?.messageCount === 1);
    served().saveState(bytes('none'));
    await session.send('b');
    expect((await batch).value).toHaveLength(2);
    expect(() => served().saveState(bytes('both'))).toThrow('not committed yet');
  });

  test('that follows a withdrawn request is dropped with it', async () => {
    const { session, served, begun } = await start();
    served().saveState(bytes('before'));
    await once(session, 'cookie');
    const controller = new AbortController();
    const request = session.request('a', { signal: controller.signal });
    const first = served();
    const message = await next(first);
    const successor = await begun(async () => {
      void first.commit(message, { state: bytes('a') });
      first.saveState(bytes('after a'));
      controller.abort();
      await expect(request).rejects.toThrow('[aborted]');
    });
    expect(textOf(successor.state)).toBe('before');
  });

  test('counts in a drain until serve returns', async () => {
    const states: string[] = [];
    const { open, element, addServer } = await startCommitPool({
      async serve(served) {
        states.push('first');
        await once(served, 'drain');
        void served.close();
        await Promise.resolve();
        served.saveState(bytes('last'));
      },
    });
    await open();
    await addServer({ serve: (served) => void states.push(textOf(served.state)) });
    await element.drain(60_000);
    await until(() => expect(states).toEqual(['first', 'last']));
  });

  test('does not postpone the timeout for the commit of a message', async () => {
    const { session, served, warnings } = await start({ commitTimeoutMs: 200, maxDeliveryAttempts: 1 });
    await session.send('never read');
    const saving = setInterval(() => served().saveState(bytes('busy')), 5);
    const closed = once(session, 'close');
    await Promise.allSettled([session.close()]);
    clearInterval(saving);
    expect(await closed).toMatchObject([{ code: 'gave-up', undelivered: [{}] }]);
    expect(warnings.get('no commit')).toMatch('during a job with checkpoints');
  });

  test('replaces the previous one while the connection is congested, and keeps its order with messages', async () => {
    const { session, served, moved } = await start();
    let cookies = 0;
    session.on('cookie', () => cookies++);
    for (let step = 1; step <= 1_000; step++) served().saveState(bytes(`${step}`.padEnd(60_000)));
    void served().send('done');
    await next(session);
    expect(cookies).toBeLessThan(500);
    expect(textOf((await moved()).state).trim()).toBe('1000');
  });

  test('is the fallback after a rollback of the keys, and no earlier state', async () => {
    let keys = keysOf(1, 2);
    const { session, served, element, addServer } = await start({}, { cookies: () => keys });
    await session.send('job');
    await served().commit(await next(served()), { state: bytes('0') });
    served().saveState(bytes('20'));
    await served().send('saved');
    await next(session);
    const token = session.save();
    keys = keysOf(2, 1);
    await until(() => session.save() !== token);
    const states: string[] = [];
    await addServer({
      cookies: keysOf(1),
      serve({ state }) {
        if (state !== undefined) states.push(textOf(state));
      },
    });
    await element.abort();
    await until(() => expect(states).toEqual(['20']));
  });
});

describe('a result with its checkpoint', () => {
  test('is never replaced in a congested connection', async () => {
    const { session, served, moved } = await start();
    const steps = Array.from({ length: 200 }, (_, step) => `${step}`);
    for (const step of steps) void served().send(step, { state: step.padEnd(60_000) });
    for (const step of steps) expect((await next(session)).text()).toBe(step);
    expect(textOf((await moved()).state).trim()).toBe('199');
  });

  test('sends nothing if either part is invalid, or a message is uncommitted', async () => {
    const { session, served } = await start();
    expect(() => served().send('a', { state: new Uint8Array(70_000) })).toThrow('70000 bytes');
    expect(() => served().send('a', { state: 'a', streamId: 1 })).toThrow('only stream 0');
    await session.send('job');
    const job = await next(served());
    expect(() => served().send('a', { state: 'a' })).toThrow(/send: .*not committed yet/);
    await served().commit(job, { reply: 'first' });
    expect([(await next(session)).text(), session.state.cookie]).toEqual(['first', undefined]);
  });
});

describe('a token', () => {
  const ways: Record<string, (served: ServedSession, step: string) => Promise<void>> = {
    'results with checkpoints': (served, step) => served.send(step, { state: step }),
    async 'messages before checkpoints'(served, step) {
      await served.send(step);
      served.saveState(step);
    },
    replies: async (served, step) => served.commit(await next(served), { state: step, reply: step }),
  };

  test.each(Object.entries(ways))('has just the %s that the loop has read', async (name, answer) => {
    const { session, served, resumed } = await start({ source: false });
    let cookies = 0;
    session.on('cookie', () => cookies++);
    for (const step of '123') {
      if (name === 'replies') await session.send(step, { position: step });
      await answer(served(), step);
    }
    await until(() => cookies === 3);
    const states = [textOf((await resumed(session.save())).state)];
    for (let count = 0; count < 3; count++) {
      await next(session);
      states.push(textOf((await resumed(session.save())).state));
    }
    expect(states).toEqual(['', '1', '2', '3']);
  });

  test('does not silently lack a message whose reply nobody reads', async () => {
    const { open } = await startCommitPool();
    const session = await open();
    await session.send('a');
    await session.close();
    expect(() => session.save()).toThrow(/invalid-argument.*read the session/);
    await next(session);
    expect((await (await open({ from: session.save() })).request('b')).text()).toBe('ab');
  });

  test('does not pass a result for which deriveState has thrown', async () => {
    const { session, served, resumed } = await start({ deriveState: () => expect.fail('bad frame') });
    served().saveState({ private: '0' });
    await served().send('1', { state: { private: '1' } });
    await expect(next(session)).rejects.toThrow('deriveState threw');
    expect(textOf((await resumed(session.save())).state)).toBe('0');
  });
});

describe('a state in parts', () => {
  const parts = { private: bytes('account'), immutable: bytes('title'), public: bytes('0') };
  const textsOf = ({ stateParts }: ServedSession): string[] =>
    [stateParts?.private, stateParts?.immutable, stateParts?.public].map((part) => textOf(part));
  const deriveState: DeriveState = ({ data }, before) => Buffer.concat([before.public, data]);

  test('is there when serve starts', async () => {
    const seen: string[][] = [];
    const { open } = await startCommitPool({
      async serve(served) {
        seen.push(textsOf(served));
        for await (const message of served) await served.commit(message, { state: parts });
      },
    });
    const session = await open({ deriveState: () => expect.fail('a commit without a reply is no message') });
    await session.request('play');
    expect(textOf(session.stateParts?.immutable)).toBe('title');
    session.failover();
    await until(() => seen.length === 2);
    expect(seen).toEqual([
      ['', '', ''],
      ['account', 'title', '0'],
    ]);
  });

  test('is derived from messages and replies, until the next state replaces it', async () => {
    const { session, served, moved } = await start({ deriveState });
    const reply = session.request('play');
    await served().commit(await next(served()), { state: parts, reply: 'a' });
    await reply;
    await served().send('b');
    await until(() => session.state.messagesReceived === 2);
    expect(textsOf(await moved())).toEqual(['account', 'title', '0ab']);
    served().saveState({ ...parts, public: bytes('1') });
    await once(session, 'cookie');
    expect(textsOf(await moved())).toEqual(['account', 'title', '1']);
  });

  test('in a token continues after the last message that the loop has taken', async () => {
    const { session, served, resumed } = await start({ deriveState });
    served().saveState(parts);
    for (const text of 'ab') await served().send(text);
    served().saveState({ ...parts, public: bytes('1') });
    await served().send('c');
    await until(() => session.state.messagesReceived === 3);
    const positions = [textsOf(await resumed(session.save()))[2]];
    for (let count = 0; count < 3; count++) {
      await next(session);
      positions.push(textsOf(await resumed(session.save()))[2]);
    }
    expect(positions).toEqual(['0', '0a', '1', '1c']);
  });

  test('keeps all parts, and what was derived, when it gets a new key', async () => {
    let keys = keysOf(1, 2);
    const { session, served, moved } = await start({ deriveState }, { cookies: () => keys });
    served().saveState(parts);
    await served().send('a');
    await next(session);
    const token = session.save();
    keys = keysOf(2, 1);
    await until(() => session.save() !== token);
    keys = keysOf(2);
    expect(textsOf(await moved())).toEqual(['account', 'title', '0a']);
  });

  test('ends the session if deriveState throws, but a committed request resolves', async () => {
    const { session, served } = await start({ deriveState: () => expect.fail('bad frame') });
    const reply = session.request('play');
    await served().commit(await next(served()), { state: parts, reply: 'a' });
    expect((await reply).text()).toBe('a');
    await expect(next(session)).rejects.toThrow(/deriveState threw: .*bad frame/);
  });
});
