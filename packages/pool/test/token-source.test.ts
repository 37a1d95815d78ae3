import { expect, test } from 'vitest';
import type { SessionPosition, SessionSource } from '../src/index.ts';
import { startCommitPool } from './commit-pool.ts';
import { ask } from './world.ts';

/** The token has the state 'ab' and the position 2. */
async function savedWith(source: SessionSource | undefined) {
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

test.each([
  ['monday', 'tuesday', 'belongs to another source'],
  ['monday', undefined, "'source' is missing"],
  [undefined, 'monday', 'continue its session without that option'],
])('a token of the source %s is refused with the source %s', async (saved, source, text) => {
  const { open, from } = await savedWith(saved);
  await expect(open({ from, source })).rejects.toThrow(new RegExp(`state-refused.*${text}`));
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
  for (const source of ['', 7, null, Buffer.from('hash')])
    await expect(open({ source: source as never })).rejects.toThrow(/invalid-argument.*source/);
  await expect(open({ source: 'monday', commits: false })).rejects.toThrow(/invalid-argument.*source/);
  const session = await open({ source: (() => Promise.resolve('hash')) as never });
  expect(() => session.save()).toThrow("result of 'source'");
});
