import { once } from 'node:events';
import { until } from '@rserpool/testkit/until';
import { afterEach, describe, expect, test, vi } from 'vitest';
import { sealToken } from '../src/index.ts';
import type { ServedSession, SessionOptions } from '../src/index.ts';
import { keysOf, startCommitPool } from './commit-pool.ts';
import type { ElementOptions } from './world.ts';

const [key, otherKey] = ['a1'.repeat(32), 'b2'.repeat(32)];
const secret = 'discount-4711';
const pool = 'TestPool';

afterEach(() => void vi.unstubAllEnvs());

const startPool = (options: ElementOptions) => startCommitPool({ cookies: undefined, ...options });
const cookieOf = (token: string): Buffer => Buffer.from(token.split('.')[3] ?? '', 'base64url');

/** A token whose state is the secret. */
async function tokenOf(options: ElementOptions, session: SessionOptions = {}): Promise<string> {
  const upload = await (await startPool(options)).open({ source: false, ...session });
  await upload.request(secret, { position: 7 });
  await upload.close();
  return upload.save();
}

async function stateAfterResuming(from: string, options: ElementOptions): Promise<string> {
  const session = await (await startPool(options)).open({ from, source: false });
  return (await session.request('.')).text();
}

/** @returns the advice in the server's log */
async function refusalOf(from: string, options: ElementOptions): Promise<string | undefined> {
  const { open, warnings } = await startPool(options);
  const opening = new AbortController();
  const outcome = open({ from, source: false, signal: opening.signal }).then(
    () => 'opened',
    () => 'not opened',
  );
  await until(() => warnings.has('state cookie refused'));
  opening.abort();
  expect(await outcome).toBe('not opened');
  return warnings.get('state cookie refused');
}

describe('a state is encrypted', () => {
  test.each<[string, ElementOptions]>([
    ['RSERPOOL_KEY', {}],
    ['key', { key }],
    ['cookies', { cookies: keysOf(1) }],
    ['a function for cookies', { cookies: () => keysOf(1) }],
  ])('with %s', async (_, options) => {
    vi.stubEnv('RSERPOOL_KEY', otherKey);
    const token = await tokenOf(options);
    expect(cookieOf(token).includes(secret)).toBe(false);
    expect(await stateAfterResuming(token, options)).toBe(`${secret}.`);
  });

  test("unless the server has cookies: 'plain'", async () => {
    vi.stubEnv('RSERPOOL_KEY', key);
    expect(cookieOf(await tokenOf({ cookies: 'plain' })).toString()).toBe(secret);
  });

  test('with the first key of a list, also if it was restored with another', async () => {
    const from = await tokenOf({ key });
    const session = await (await startPool({ key: `${otherKey},${key}` })).open({ from, source: false });
    expect(await stateAfterResuming(session.save(), { key: otherKey })).toBe(`${secret}.`);
  });
});

describe('a server without a key', () => {
  test('serves sessions without a state', async () => {
    async function serve(served: ServedSession): Promise<void> {
      for await (const message of served) await served.commit(message, { reply: 'done' });
    }
    const session = await (await startPool({ serve })).open();
    expect((await session.request('work')).text()).toBe('done');
  });

  test.each([{}, { environment: false }])(
    'cannot save a state, and says what to set: %o',
    async (options) => {
      if ('environment' in options) vi.stubEnv('RSERPOOL_KEY', key);
      const { open, warnings } = await startPool(options);
      await expect((await open()).request('a')).rejects.toMatchObject({
        code: 'session-failed',
        failure: { code: 'no-state-key', message: expect.stringContaining('RSERPOOL_KEY') as unknown },
      });
      expect(warnings.get('serve threw')).toMatch(/RSPLIB.*cookies: 'plain'.*set RSERPOOL_KEY/);
    },
  );

  async function answer(served: ServedSession): Promise<void> {
    served.on('drain', () => void served.close());
    for await (const message of served) await served.send(message.data);
  }
  const noStateKey = { code: 'session-failed', failure: { code: 'no-state-key' } };

  test.each<[string, (served: ServedSession) => unknown]>([
    ['after its close', (served) => answer(served).then(() => served.saveState('40'))],
    ['in a listener', (served) => answer(served.on('drain', () => served.saveState('40')))],
    [
      'and catches the error',
      (served) => answer(served).then(() => expect(() => served.saveState('40')).toThrow('has no key')),
    ],
  ])('ends a session without commits if it saves a state at a handover, %s', async (_, serve) => {
    const { open, element, addServer } = await startPool({ commits: false, serve });
    const session = await open({ commits: false });
    await session.request('40');
    await addServer({ commits: false, cookies: undefined, serve });
    await Promise.all([once(session, 'close'), element.drain(60_000)]);
    await expect(session.request('2')).rejects.toMatchObject(noStateKey);
    await expect(session.close()).rejects.toMatchObject(noStateKey);
  });

  test.each<[string, (served: ServedSession) => unknown]>([
    ['before the first message', (served) => served.saveState('0')],
    [
      'for a message',
      async (served) => {
        for await (const message of served) served.saveState(message.data);
      },
    ],
  ])('tells a client without commits that only sends, if it saves a state %s', async (_, serve) => {
    const session = await (await startPool({ commits: false, serve })).open({ commits: false });
    await Promise.all([once(session, 'close'), session.send('1').catch(() => undefined)]);
    await expect(session.close()).rejects.toMatchObject(noStateKey);
    expect(session.state.failovers).toBe(0);
  });
});

describe('no server takes the other kind of cookie for a state', () => {
  test.each<[string, ElementOptions, ElementOptions, RegExp]>([
    ['plain, with a key', { cookies: 'plain' }, { key }, /\(malformed\).*cookies: 'plain'.*sealToken/],
    ['plain, without a key', { cookies: 'plain' }, {}, /\(malformed\).*cookies: 'plain'.*sealToken/],
    ['encrypted, without a key', { key }, {}, /\(unknown-key\)/],
    ["encrypted, with 'plain'", { key }, { cookies: 'plain' }, /\(unknown-key\).*'plain' has none/],
  ])('%s', async (_, issuer, next, advice) => {
    expect(await refusalOf(await tokenOf(issuer), next)).toMatch(advice);
  });

  test("so a server with 'plain' cannot save what it would refuse", async () => {
    const state = cookieOf(await tokenOf({ key }));
    async function serve(served: ServedSession): Promise<void> {
      for await (const message of served) {
        expect(() => served.commit(message, { state })).toThrow('begins like an encrypted cookie');
        await served.commit(message, { state: state.subarray(0, 59), reply: 'saved' });
      }
    }
    const session = await (await startPool({ cookies: 'plain', serve })).open();
    expect((await session.request('a')).text()).toBe('saved');
  });
});

test.each<[ElementOptions, string]>([
  [{ key, cookies: 'plain' }, 'remove one of the two'],
  [{ key, cookies: keysOf(1) }, 'remove one of the two'],
  [{ key: 'secret' }, 'expected 64 hexadecimal digits'],
  [{ key: `${key},none` }, "'none' is only for RPC"],
  [{ cookies: { ...keysOf(1), encrypt: false } as never }, "there is no option 'encrypt'"],
  [{ cookies: () => ({ ...keysOf(1), encrypt: false }) }, "there is no option 'encrypt'"],
  [{ cookies: () => undefined as never }, 'cookies(): expected an object'],
])('a server does not start with contradictory or unusable keys (%#)', async (options, text) => {
  await expect(startPool(options)).rejects.toThrow(text);
});

describe('sealToken', () => {
  test('converts a plain token, and keeps its position and source', async () => {
    const plain = await tokenOf({ cookies: 'plain' }, { source: 'day-1' });
    const from = sealToken(`${plain}\n`, { pool, key: `${key},${otherKey}\n` });
    expect(cookieOf(from).includes(secret)).toBe(false);
    const { open } = await startPool({ key });
    await expect(open({ from, source: 'day-2' })).rejects.toThrow('source');
    const session = await open({ from, source: 'day-1' });
    expect([session.position, (await session.request('.')).text()]).toEqual([7, `${secret}.`]);
  });

  test('leaves a token alone that has no state, or already has the key', async () => {
    const stateless = (await (await startPool({})).open()).save();
    for (const token of [stateless, await tokenOf({ key })])
      expect(sealToken(token, { pool, key })).toBe(token);
  });

  test("says that the bytes of cookies.keys do not work as 'key'", async () => {
    const token = await tokenOf({ cookies: keysOf(1) });
    expect(() => sealToken(token, { pool, key: '01'.repeat(32) })).toThrow("do not work as 'key'");
  });

  test('rejects a token of another key or pool', async () => {
    const token = await tokenOf({ key });
    expect(() => sealToken(token, { pool, key: otherKey })).toThrow('this key does not open it');
    expect(() => sealToken(token, { pool: 'other', key })).toThrow("not an intact token of pool 'other'");
  });
});
