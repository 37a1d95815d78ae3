import { once } from 'node:events';
import { readFileSync } from 'node:fs';
import { Readable, Writable } from 'node:stream';
import { pipeline } from 'node:stream/promises';
import { setImmediate, setTimeout as sleep } from 'node:timers/promises';
import { runInThisContext } from 'node:vm';
import { until } from '@rserpool/testkit/until';
import { describe, expect, onTestFinished, test } from 'vitest';
import type { Log, PoolElement, ServedSession, Session } from '../src/index.ts';
import { deferred } from '../src/waiting.ts';
import { ask, echo, ignoreStalls, newUser, startElement, startRegistrar, undeliveredBy } from './world.ts';
import type { ElementOptions } from './world.ts';

const cookies = { keys: new Map([[1, Buffer.alloc(32, 7)]]), sealingKeyId: 1 };
const ignore = (): void => undefined;
const page = readFileSync(
  new URL('../../../docs/rserpool/messages-without-commits.md', import.meta.url),
  'utf8',
);

async function startPool(options: ElementOptions, closeTimeoutMs = 60_000) {
  const warnings = new Map<string, string>();
  const log: Log = (level, event, fields) => {
    if (level === 'warn' || level === 'error') warnings.set(event, String(fields?.['text']));
  };
  const registrar = await startRegistrar();
  const element = await startElement([registrar], { serve: ignore, log, ...options });
  const user = newUser([registrar], { log, timing: { closeTimeoutMs } });
  const accepted = once(element, 'session');
  const session = await user.openSession('TestPool', {
    commits: false,
    resend: true,
    retryDelayMs: { min: 1, max: 20 },
  });
  const [served] = (await accepted) as [ServedSession];
  return { element, user, session, served, warnings };
}

describe('a drain that runs out of time', () => {
  /** The server is stuck in the first row until the test ends. */
  async function startUpload(rowCount: number, processingTimeoutMs = 100_000) {
    const [started, released] = [deferred(), deferred()];
    onTestFinished(() => released.resolve());
    const pool = await startPool({
      processingTimeoutMs,
      async serve(served) {
        await served[Symbol.asyncIterator]().next();
        started.resolve();
        await released.promise;
      },
    });
    for (let row = 0; row < rowCount; row++) await pool.session.send('row');
    await started.promise;
    return pool;
  }

  test('reports the queue of a session that it has closed', async () => {
    const { element, warnings } = await startUpload(1_000);
    await element.drain(500);
    expect([...warnings.keys()]).toContainEqual(expect.stringMatching(/^messages (still queued|not read)$/));
  });

  test.each([
    [30, 'messages still queued', 'read 29 messages'],
    [1, 'work unfinished', "before 'serve' returned"],
  ])('reports a closed upload of %i rows as %s', async (rowCount, event, text) => {
    const { element, session, served, warnings } = await startUpload(rowCount, 10);
    await Promise.all([once(served, 'end'), session.close()]);
    await element.drain(100);
    expect(warnings.get(event)).toContain(text);
    expect(warnings.has('messages not read')).toBe(false);
  });

  test.each(['close', 'abort'] as const)("reports unfinished work after the server's %s", async (end) => {
    const { element, served, warnings } = await startUpload(1);
    await Promise.all([once(served, 'end'), served[end]()]);
    await element.drain(100);
    expect([...warnings.keys()]).toContain('work unfinished');
  });
});

test('a drain waits for the commit of a session that the server has closed', async () => {
  const commits: string[] = [];
  const { element, session } = await startPool({
    processingTimeoutMs: 100_000,
    async serve(own) {
      own.on('drain', () => void own.close());
      await echo('ok')(own);
      commits.push(await sleep(300, 'commit'));
    },
  });
  await session.request('row');
  await element.drain(100_000);
  expect(commits).toEqual(['commit']);
});

test('the messages of a serve that never reads are reported', async () => {
  const { element, session, warnings } = await startPool({ processingTimeoutMs: 10 });
  await session.send('row');
  await session.close();
  await element.drain();
  expect(warnings.get('messages not read')).toContain('1 of its messages');
});

test('a session that every server rejects says so in its error', async () => {
  ignoreStalls();
  const { element, user } = await startPool({});
  element.on('session', (next) => next.reject());
  const reply = user
    .openSession('TestPool', { commits: false, deadlineMs: 1_000 })
    .then((session) => session.request('x'));
  await expect(reply).rejects.toThrow('servers have rejected the session');
});

describe('a rejected close with resend', () => {
  test('delivers to the next server', async () => {
    const rows: string[] = [];
    const { session, served } = await startPool({
      async serve(own) {
        for await (const message of own) rows.push(message.text());
      },
    });
    served.reject();
    for (const row of ['a', 'b']) void session.send(row);
    expect(await session.close()).toEqual({ code: 'closed', undelivered: [] });
    await until(() => rows.length >= 2);
    expect(rows).toEqual(['a', 'b']);
  });

  test('reports its messages if every server rejects', async () => {
    const { element, session, served } = await startPool({}, 200);
    element.on('session', (next) => next.reject());
    served.reject();
    void session.send('a');
    expect((await undeliveredBy(session.close())).texts).toEqual(['a']);
  });
});

test.each([
  ['nothing', 'done', [['a', 'b']]],
  ['a failover', 'interrupted', []],
  ['an error', 'source failed', []],
])("the manual's upload, with %s between its rows", async (fault, outcome, expected) => {
  const [, client, server] = /```ts\n\/\/ client:\n(.*?)\/\/ server:\n(.*?)```/s.exec(page) ?? [];
  type Snippet = (session: Session | ServedSession, argument: unknown) => Promise<void>;
  const upload = runInThisContext(`async (session, rows) => {${client}}`) as Snippet;
  const receive = runInThisContext(`async (served, store) => {${server}}`) as Snippet;
  const commits: unknown[] = [];
  const { element, session, served } = await startPool({
    serve: (own) => receive(own, (staged: unknown) => commits.push(staged)),
  });
  async function* rows() {
    yield 'a';
    if (fault === 'an error') throw new Error('source failed');
    if (fault === 'a failover') {
      await session.request(JSON.stringify({ count: -1 })); // the first server has read the row
      await Promise.all([once(session, 'failover'), served.close()]);
    }
    yield 'b';
  }
  expect(await upload(session, rows()).then(() => 'done', String)).toContain(outcome);
  await session.close();
  await element.drain();
  expect(commits).toEqual(expected);
});

test("the manual's server applies a request once, although the next server gets it again", async () => {
  const [, code] = /```ts\n(async function serve.*?)```/s.exec(page) ?? [];
  type Snippet = (scope: object) => Promise<{ serve: (session: ServedSession) => unknown; session: Session }>;
  const run = runInThisContext(
    `async ({ PoolElement, user, key, registrars, console }) => {${code}; return { serve, session }}`,
  ) as Snippet;
  const registrar = await startRegistrar();
  const key = 'a1'.repeat(32);
  const elements: PoolElement[] = [];
  const register = async (options: ElementOptions) => elements.push(await startElement([registrar], options));
  const printed: string[] = [];
  const { serve, session } = await run({
    PoolElement: { register },
    user: newUser([registrar]),
    key,
    registrars: [registrar.asapAddress],
    console: { log: (text: string) => printed.push(text) },
  });
  await register({ pool: 'apples', serve, key });
  await elements[0]?.abort();
  printed.push(await ask(session, '{"id":1,"apples":2}'), await ask(session, '{"id":2,"apples":3}'));
  expect(printed).toEqual(['2 apples', '2 apples', '5 apples']);
});

test('with processingTimeoutMs a pipeline finishes before the signal is aborted', async () => {
  let storedCount = 0;
  const { session, served } = await startPool({
    processingTimeoutMs: 100_000,
    async serve(own) {
      await until(() => own.endReason !== undefined);
      const sink = new Writable({
        objectMode: true,
        write(_row, _encoding, done) {
          setTimeout(() => {
            storedCount++;
            done();
          }, 1);
        },
      });
      await pipeline(Readable.from(own), sink, { signal: own.signal });
    },
  });
  for (let row = 0; row < 50; row++) await session.send('row');
  const [countAtAbort] = await Promise.all([
    once(served.signal, 'abort').then(() => storedCount),
    session.close(),
  ]);
  expect(countAtAbort).toBe(50);
});

test.each([1, 100_000])(
  "the manual's pipeline stores all with processingTimeoutMs %i",
  async (processingTimeoutMs) => {
    const [, code] = /```ts\n(const sink .*?)```/s.exec(page) ?? [];
    type Snippet = (scope: object) => Promise<void>;
    const receive = runInThisContext(`async ({ served, store, pipeline, Writable }) => {${code}}`) as Snippet;
    const rows = Array.from({ length: 50 }, (_, index) => String(index));
    const stored: string[] = [];
    const store = async (row: string) => stored.push(await sleep(3, row));
    const finished = deferred();
    const { session } = await startPool({
      processingTimeoutMs,
      serve: (served) => receive({ served, store, pipeline, Writable }).finally(() => finished.resolve()),
    });
    for (const row of rows) await session.send(row);
    await Promise.all([session.close(), finished.promise]);
    expect(stored).toEqual(rows);
  },
);

test('a cookies function that throws ends only its session', async () => {
  const failure = new Error('no keys');
  let isBroken = false;
  const { element, user, session, served, warnings } = await startPool({
    serve: echo('ok'),
    cookies() {
      if (isBroken) throw failure;
      return cookies;
    },
  });
  const other = await user.openSession('TestPool', { commits: false });
  served.saveState(Uint8Array.of(1));
  await once(session, 'cookie');
  isBroken = true;
  session.failover();
  expect((await once(element, 'serve-error'))[0]).toBe(failure);
  session.abort();
  expect(warnings.get('cookies threw')).toContain('no keys');
  expect(await ask(other, 'x')).toBe('ok:x');
});

test('a state listener that a getter has made too late is reported', async () => {
  const { element, session, served, warnings } = await startPool({});
  served.saveState(Uint8Array.of(1));
  await once(session, 'cookie');
  session.failover();
  const [next] = (await once(element, 'session')) as [ServedSession];
  await until(() => next.state !== undefined);
  next.on('state', ignore);
  await setImmediate();
  expect(warnings.has('state listener skipped')).toBe(true);
});

test('a status listener that throws does not stop a drain', async () => {
  const { element, warnings } = await startPool({});
  element.on('status', () => {
    throw new Error('broken listener');
  });
  await element.drain(100);
  expect(warnings.get('listener threw')).toContain('broken listener');
});

test.each(['session', 'served'] as const)(
  '%s.send rejects a signal, and any other unknown option',
  async (side) => {
    const pool = await startPool({});
    const options = { streamId: 0, signal: AbortSignal.abort() };
    expect(() => pool[side].send('x', options)).toThrow('give the signal to openSession');
    expect(() => pool[side].send('x', { streamID: 1 } as object)).toThrow("did you mean 'streamId'?");
  },
);

test.each([
  [65_524, { cookies: 'plain' as const }],
  [65_464, { cookies }],
])('the largest state has %i bytes, as its error says', async (maxBytes, options) => {
  const { served } = await startPool(options);
  served.saveState(new Uint8Array(maxBytes));
  expect(() => served.saveState(new Uint8Array(maxBytes + 1))).toThrow(maxBytes.toLocaleString('en-US'));
});
