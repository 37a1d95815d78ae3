import { once } from 'node:events';
import { until } from '@rserpool/testkit/until';
import { describe, expect, test, vi } from 'vitest';
import type { SessionOptions } from '../src/index.ts';
import { join, startCommitPool } from './commit-pool.ts';
import { ask, echo } from './world.ts';

const servers = {
  with: { commits: true, serve: join },
  without: { commits: false, serve: echo('plain') },
} as const;
const addOption =
  /^\[no-element\].*has not agreed to 'commits'.*pass 'commits: false' to openSession.*'resend: false'/;
const removeOption = /^\[no-element\].*remove 'commits: false' from openSession/;

describe.each<[string, SessionOptions]>([
  ['no timeout', { timeoutMs: Infinity }],
  ['waitForPool', { timeoutMs: Infinity, waitForPool: true }],
  ['a signal', { timeoutMs: undefined, signal: new AbortController().signal }],
])('with %s', (_name, patience) => {
  test('a client with commits fails when it has tried every server', async () => {
    const { open, addServer } = await startCommitPool(servers.without);
    await Promise.all([addServer(servers.without), addServer(servers.without)]);
    await expect(open(patience)).rejects.toThrow(addOption);
  });

  test('a client without commits fails at its first request, and serve is not called', async () => {
    const serve = vi.fn();
    const { open, addServer, warnings } = await startCommitPool({ serve });
    await addServer({ serve });
    const session = await open({ ...patience, commits: false });
    await expect(session.request('a', { timeoutMs: Infinity })).rejects.toThrow(removeOption);
    expect(warnings.get('client without commits')).toMatch("remove 'commits: false'");
    expect(serve).not.toHaveBeenCalled();
  });
});

test('a client without commits that only sends gets its messages back, and its loop fails', async () => {
  const session = await (await startCommitPool()).open({ commits: false });
  const closed = once(session, 'close');
  await session.send('a');
  await expect(session[Symbol.asyncIterator]().next()).rejects.toThrow(removeOption);
  expect(await closed).toMatchObject([{ code: 'no-element', undelivered: [{ data: Uint8Array.of(97) }] }]);
});

describe.each([
  { commits: true, matching: servers.with, other: servers.without, reply: 'a' },
  { commits: false, matching: servers.without, other: servers.with, reply: 'plain:a' },
])('a client with commits: $commits', ({ commits, matching, other, reply }) => {
  test('finds the one matching server of a large pool, although its cache lacks that', async () => {
    const { open, addServer, user } = await startCommitPool(other);
    await Promise.all(Array.from({ length: 11 }, () => addServer(other)));
    await user.resolve('TestPool');
    await addServer(matching);
    for (let count = 0; count < 5; count++) expect(await ask(await open({ commits }), 'a')).toBe(reply);
  });

  test('waits while the matching server is full', async () => {
    const events: string[] = [];
    const { open, addServer } = await startCommitPool({
      ...matching,
      log: (_level, event) => void events.push(event),
      maxSessions: 1,
    });
    const first = await open({ commits });
    await ask(first, 'a');
    await addServer(other);
    const answer = open({ commits }).then((session) => ask(session, 'a'));
    await until(() => events.filter((event) => event === 'session rejected').length >= 2);
    await first.close();
    expect(await answer).toBe(reply);
  });

  test('that has been served waits for the return of a matching server', async () => {
    const { open, addServer, element } = await startCommitPool(matching);
    const session = await open({ commits });
    await ask(session, 'a');
    let visits = 0;
    await addServer({
      ...other,
      serve() {
        visits++;
      },
      log(_level, event) {
        if (event === 'client without commits') visits++;
      },
    });
    await element.drain(100);
    await until(() => visits >= 3);
    await addServer(matching);
    expect(await ask(session, 'b')).toBe(commits ? 'ab' : 'plain:b');
  });
});

test('a client without commits that sends and closes at once is told what to change', async () => {
  const session = await (await startCommitPool()).open({ commits: false });
  await session.send('a');
  await expect(session.close()).rejects.toThrow("remove 'commits: false' from openSession");
});
