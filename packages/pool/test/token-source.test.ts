import { expect, test, vi } from 'vitest';
import type { SessionPosition, SessionSource } from '../src/index.ts';
import { startCommitPool } from './commit-pool.ts';
import { ask, echo } from './world.ts';

/** The token has the state 'ab' and the position 2. */
async function savedWith(source: SessionSource) {
  const pool = await startCommitPool();
  const session = await pool.open({ source });
  await session.request('a', { position: 1 });
  await session.request('b', { position: 2 });
  return { ...pool, from: session.save() };
}

test('a token continues with its source, and stays bound to it', async () => {
  const { open, from } = await savedWith('monday');
  const session = await open({ from, source: 'monday' });
  expect([session.position, session.save()]).toEqual([2, from]);
  expect(await ask(session, 'c')).toBe('abc');
  await expect(open({ from: session.save(), source: 'tuesday' })).rejects.toThrow('another source');
});

test.each<[SessionSource, SessionSource | undefined, string]>([
  ['monday', 'tuesday', 'belongs to another source'],
  ['monday', undefined, "'source' is missing"],
  ['monday', false, "'source' is false"],
  [false, 'monday', "continue its session with 'source: false'"],
])('a token of the source %s is refused with the source %s', async (saved, source, text) => {
  const { open, from } = await savedWith(saved);
  await expect(open({ from, source })).rejects.toThrow(new RegExp(`state-refused.*${text}`));
});

const missingSource = (what: string): RegExp =>
  new RegExp(`invalid-argument] ${what}: (?=.*a hash of the file).*'source: false'`);

test.each([0, 2, ''])('the position %j is not saved without a source', async (position) => {
  const session = await (await startCommitPool()).open();
  await session.request('a', { position });
  expect(() => session.save()).toThrow(missingSource('save'));
  expect(await ask(session, 'b')).toBe('ab');
});

test("a token without a source does not skip the next file's first rows", async () => {
  const { from } = await savedWith(false);
  const serve = vi.fn();
  const { open } = await startCommitPool({ serve });
  await expect(open({ from })).rejects.toThrow(missingSource('from'));
  expect(serve).not.toHaveBeenCalled();
});

test("'source: false' writes and continues a token of version 1", async () => {
  const { open, from } = await savedWith(false);
  expect(from).toMatch(/^c1\./);
  const session = await open({ from, source: false });
  expect([session.position, session.save(), await ask(session, 'c')]).toEqual([2, from, 'abc']);
});

test("'source: false' is allowed without commits", async () => {
  const { open } = await startCommitPool({ commits: false, serve: echo('x') });
  expect(await ask(await open({ commits: false, source: false }), 'a')).toBe('x:a');
});

test('a token without a position needs no source, also if its state is derived', async () => {
  const state = { private: Buffer.from('p'), immutable: Buffer.from('i'), public: Buffer.from('0') };
  const { open } = await startCommitPool({
    async serve(served) {
      for await (const message of served) await served.commit(message, { state, reply: 'frame' });
    },
  });
  const session = await open({ deriveState: ({ data }) => data });
  await session.request('play');
  const from = session.save();
  for (const source of [undefined, false] as const) {
    const resumed = await open({ from, source });
    expect([resumed.position, resumed.save()]).toEqual([undefined, from]);
  }
});

test('positions without a token need no source', async () => {
  const session = await (await startCommitPool()).open({ maxDeliveryAttempts: 1 });
  await session.request('a', { position: 1 });
  await session.send('!', { position: 2 });
  await expect(session.close()).rejects.toMatchObject({ undelivered: [{ position: 2 }] });
  expect(session.position).toBe(1);
});

test('a function accepts a source that has changed only after the position', async () => {
  const prefixOf = (letters: string) => (position: SessionPosition | undefined) =>
    `letters ${letters.slice(0, Number(position ?? 0))}`;
  const { open, from } = await savedWith(prefixOf('abx'));
  for (const other of ['Abx', 'a', ''])
    await expect(open({ from, source: prefixOf(other) })).rejects.toThrow('another source');

  const session = await open({ from, source: prefixOf('abcd') });
  expect((await session.request('c', { position: 3 })).text()).toBe('abc');
  await expect(open({ from: session.save(), source: prefixOf('abx') })).rejects.toThrow('another source');
});

test('a source that identifies nothing is rejected', async () => {
  const { open } = await startCommitPool();
  for (const source of ['', 7, true, null, Buffer.from('hash')])
    await expect(open({ source: source as never })).rejects.toThrow(/invalid-argument.*source/);
  await expect(open({ source: 'monday', commits: false })).rejects.toThrow(/invalid-argument.*source/);
  const session = await open({ source: (() => Promise.resolve('hash')) as never });
  expect(() => session.save()).toThrow("result of 'source'");
});
