import { until } from '@rserpool/testkit/until';
import { describe, expect, onTestFinished, test, vi } from 'vitest';
import type { Log, ServedSession, SessionClosed } from '../src/index.ts';
import { deferred, never } from '../src/waiting.ts';
import { keysOf, startCommitPool } from './commit-pool.ts';
import { ask, echo, ignoreStalls } from './world.ts';

describe('a token', () => {
  test('continues a session, also at a server that has seen a later state', async () => {
    const { open, warnings } = await startCommitPool();
    const source = 'letters';
    const first = await open({ source });
    const beforeCommit = first.save();
    await first.request('a', { position: 1 });
    const token = first.save();
    await first.request('b', { position: 2 });
    first.failover();
    expect(await ask(first, 'c')).toBe('abc');
    first.abort();

    const second = await open({ from: `\uFEFF${token}\n`, source });
    expect([second.position, second.save()]).toEqual([1, token]);
    expect(await ask(second, 'B')).toBe('aB');
    const third = await open({ from: beforeCommit, source });
    expect([third.position, await ask(third, 'x')]).toEqual([undefined, 'x']);
    expect(warnings.has('state refused')).toBe(false);
  });

  test('outlasts a poison message, whose position is listed', async () => {
    const { open } = await startCommitPool();
    const session = await open({ maxDeliveryAttempts: 2, source: 'letters' });
    const closed = new Promise<[SessionClosed, string]>((resolve) =>
      session.on('close', (event) => resolve([event, session.save()])),
    );
    await session.request('a', { position: 'first' });
    await Promise.all([session.send('!', { position: 'second' }), session.send('c')]);
    const [{ undelivered }, token] = await closed;
    expect(
      undelivered.map((message) => Object.keys(message).includes('position') && message.position),
    ).toEqual(['second', false]);
    const resumed = await open({ from: token, source: 'letters' });
    expect([resumed.position, await ask(resumed, 'c')]).toEqual(['first', 'ac']);
  });

  test.each([
    ['no state', undefined],
    ['an empty state', new Uint8Array(0)],
  ])('has the position of commits with %s', async (_name, state) => {
    const restored: unknown[] = [];
    const { open } = await startCommitPool({
      cookies: 'plain',
      async serve(served) {
        restored.push(served.state?.length);
        for await (const message of served) await served.commit(message, { state });
      },
    });
    const session = await open({ source: false });
    await session.send('a', { position: 0 });
    await session.close();
    const resumed = await open({ from: session.save(), source: false });
    await resumed.request('b');
    expect([resumed.position, restored]).toEqual([0, [undefined, state?.length]]);
  });

  test.each([
    ['another key', { cookies: keysOf(2) }, 'state-refused', /refused the session's state.*plain cookie/],
    ['no resumption', { resumable: false }, 'no-element', /'resumable: true'/],
  ])('opens no session at a server with %s', async (_name, options, code, cause) => {
    ignoreStalls();
    const { open, element, addServer } = await startCommitPool();
    const session = await open();
    await ask(session, 'a');
    await session.close();
    await element.deregister();
    await addServer(options);
    const opening = open({
      from: session.save(),
      timeoutMs: 1_000,
      retryDelayMs: { min: 10_000, max: 10_000 },
    });
    await expect(opening).rejects.toMatchObject({ code });
    await expect(opening).rejects.toThrow(cause);
  });

  test.each([
    ['', 'state-refused'],
    ['c1.x', 'state-refused'],
    [null, 'invalid-argument'],
    [Buffer.from('c1.x'), 'invalid-argument'],
  ])('%j is an error', async (from, code) => {
    const serve = vi.fn();
    const { open } = await startCommitPool({ serve });
    await expect(open({ from: from as string })).rejects.toMatchObject({ code });
    expect(serve).not.toHaveBeenCalled();
  });
});

test("a 'resumable' that is no boolean is an error", async () => {
  const { addServer } = await startCommitPool();
  await expect(addServer({ resumable: 'yes' as never })).rejects.toThrow(
    '[invalid-argument] resumable: expected',
  );
});

test("a misspelling of 'from', 'position' or 'resumable' is an error", async () => {
  const [serverOptions, sessionOptions, requestOptions]: object[] = [
    { resumeable: true },
    { form: 'signup' },
    { positon: 1 },
  ];
  await expect(startCommitPool(serverOptions)).rejects.toThrow("did you mean 'resumable'?");
  const { open } = await startCommitPool();
  await expect(open(sessionOptions)).rejects.toThrow("did you mean 'from'?");
  await expect((await open()).request('a', requestOptions)).rejects.toThrow("did you mean 'position'?");
  const session = await open();
  expect(() => session.send('a', requestOptions)).toThrow("did you mean 'position'?");
});

test('an invalid position sends nothing', async () => {
  const { open } = await startCommitPool();
  const session = await open();
  for (const position of [NaN, Infinity, null, {}, 1n, 'x'.repeat(4_097)] as number[]) {
    expect(() => session.send('x', { position })).toThrow('[invalid-argument] position: expected');
    await expect(session.request('x', { position })).rejects.toThrow('[invalid-argument] position: expected');
  }
  expect([await ask(session, 'a'), session.position]).toEqual(['a', undefined]);
});

test("without commits, 'resumable', 'from' and 'position' are errors", async () => {
  let served: ServedSession | undefined;
  const { open, addServer } = await startCommitPool({
    commits: false,
    serve: (session) => echo('x')((served = session)),
  });
  await expect(addServer({ commits: false, resumable: true })).rejects.toThrow(
    'resumable: only a server with commits',
  );
  await expect(open({ commits: false, from: 'token' })).rejects.toThrow('from: only a session with commits');
  const session = await open({ commits: false });
  await expect(session.request('a', { position: 1 })).rejects.toThrow(
    'position: only a session with commits',
  );
  expect(() => session.send('b', { position: 1 })).toThrow('position: only a session with commits');
  expect((await session.request('c')).text()).toBe('x:c');
  expect(session.position).toBeUndefined();
  expect(() => session.save()).toThrow(/invalid-argument.*remove 'commits: false'/);
  expect(() => served?.batches()).toThrow(/invalid-argument.*'commits: true'/);
});

describe("a function in 'cookies'", () => {
  test('gives an idle session its new key, also after it has thrown', async () => {
    let keys: ReturnType<typeof keysOf> | undefined = keysOf(1);
    const { open, element, addServer, warnings } = await startCommitPool({
      cookies() {
        if (keys === undefined) throw new Error('the vault is away');
        return { ...keys };
      },
    });
    const session = await open();
    await ask(session, 'a');
    const [token, onCookie] = [session.save(), vi.fn()];
    session.on('cookie', onCookie);
    keys = undefined;
    await until(() => warnings.has('cookies threw'));
    keys = keysOf(2, 1);
    await until(() => session.save() !== token);
    expect(onCookie).not.toHaveBeenCalled();
    await addServer({ cookies: keysOf(2) });
    await element.deregister();
    expect(await ask(session, 'b')).toBe('ab');
  });

  test.each([
    [false, 0],
    [true, 1],
  ])('with resumable: %s has %i timers', async (resumable, timerCount) => {
    const intervals = vi.spyOn(globalThis, 'setInterval');
    onTestFinished(() => intervals.mockRestore());
    const cookies = vi.fn(() => keysOf(1));
    const { open } = await startCommitPool({ cookies, resumable });
    await ask(await open(), 'a');
    const pollers = intervals.mock.calls.filter(([tick, ms]) => {
      cookies.mockClear();
      if (ms === 1_000) tick();
      return cookies.mock.calls.length > 0;
    });
    expect(pollers).toHaveLength(timerCount);
  });
});

describe('the cause that is reported', () => {
  test('is the refused state', async () => {
    ignoreStalls();
    const { open, element, addServer, warnings } = await startCommitPool();
    const session = await open({ deadlineMs: 1_000, retryDelayMs: { min: 10_000, max: 10_000 } });
    await ask(session, 'a');
    await addServer({ cookies: keysOf(2) });
    await element.deregister();
    await expect(ask(session, 'b')).rejects.toThrow(/\[state-refused\].*refused the session's state/);
    expect(warnings.get('state refused')).toMatch(/for up to 1000 ms/);
    expect(warnings.get('state cookie refused')).toMatch(/unknown-key.*same state keys/);
  });

  test.each([true, false])(
    "is the exception of 'serve' for an idle client, with commits: %s",
    async (commits) => {
      const failure = deferred();
      const { open, warnings } = await startCommitPool({ commits, serve: () => failure.promise });
      await open({ commits, retryDelayMs: { min: 60_000, max: 60_000 } });
      failure.promise.catch(() => undefined);
      failure.reject(new Error('an old format'));
      await until(() => warnings.has('no element'));
      expect(warnings.get('no element')).toMatch(/'serve' has thrown/);
      expect(warnings.get('no element')).not.toMatch(/rserpool dump/);
    },
  );

  test.each([
    ['health', /health check failed/],
    ['drain', /give 'drain' more time/],
  ])("is the %s that has cut 'serve' off", async (cause, text) => {
    ignoreStalls();
    let isHealthy = true;
    const read = deferred();
    const { open, element, warnings } = await startCommitPool({
      healthy: () => isHealthy,
      drainTimeoutMs: 500,
      async serve(served) {
        await served[Symbol.asyncIterator]().next();
        read.resolve();
        await never();
      },
    });
    await (await open()).send('a');
    await read.promise;
    if (cause === 'health') isHealthy = false;
    else await element.drain(500);
    await until(() => warnings.has('messages not committed'));
    expect(warnings.get('messages not committed')).toMatch(text);
  });
});

test('an idle session that has got a new key survives a rollback to servers without it', async () => {
  const { element, addServer, open } = await startCommitPool();
  const session = await open();
  await session.request('a');
  const token = session.save();
  const newer = await addServer({ cookies: keysOf(2, 1) });
  await element.abort();
  await until(() => session.save() !== token);
  await addServer({ cookies: keysOf(1) });
  await newer.abort();
  expect(await ask(session, 'b')).toBe('ab');
});

test('a token keeps its new key while a server with wrong keys refuses the session', async () => {
  const { element, addServer, open } = await startCommitPool();
  const session = await open();
  await session.request('a');
  const oldToken = session.save();
  const newer = await addServer({ cookies: keysOf(2, 1) });
  await element.abort();
  await until(() => session.save() !== oldToken);
  const tokens = new Set([session.save()]);
  let refusals = 0;
  const log: Log = (_level, event) => {
    if (event !== 'state cookie refused') return;
    tokens.add(session.save());
    refusals++;
  };
  await addServer({ cookies: keysOf(3), log });
  await newer.abort();
  await until(() => refusals >= 5);
  expect(tokens.size).toBe(1);
});

test('an idle session gets the old key back when a running server rolls back', async () => {
  let keys = keysOf(1);
  const { open } = await startCommitPool({ cookies: () => keys });
  const session = await open();
  await session.request('a');
  for (const next of [keysOf(2, 1), keysOf(1)]) {
    const token = session.save();
    keys = next;
    await until(() => session.save() !== token);
  }
  expect(await ask(await open({ from: session.save() }), 'b')).toBe('ab');
});

test.each([
  [7, 'expected a plain object'],
  [{ offset: 7 }, "there is no option 'offset'"],
  [{ position: 7, more: 1 }, "there is no option 'more'"],
])('a send with %o is an error, and sends nothing', async (options, problem) => {
  const session = await (await startCommitPool()).open();
  expect(() => session.send('a', options as object)).toThrow(problem);
  expect(await ask(session, 'b')).toBe('b');
});

test('a received message can stand in for the options', async () => {
  const session = await (await startCommitPool()).open();
  const reply = await session.request('a');
  await session.send(reply.data, reply);
  expect((await session.request(reply.data, reply)).text()).toBe('aaa');
});
