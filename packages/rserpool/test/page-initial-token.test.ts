import { setImmediate } from 'node:timers/promises';
import { clearSession } from 'rserpool/browser';
import { expect, test, vi } from 'vitest';
import { appOf, failureOf } from './web-app.ts';

/** The token has one item. */
async function appWithToken() {
  const { open, storage, world } = appOf(1);
  const source = open().session();
  await source.add('a');
  const token = await source.save();
  const start = (initialToken = token) => open().session({ storage, name: 'cart', initialToken });
  return { open, storage, world, source, token, start };
}

test('components that open a session with the same token share it, also after a reload', async () => {
  const { start } = await appWithToken();
  const [first, second] = [start(), start()];
  expect([await second.add('b'), await first.add('c'), await start().add('d')]).toEqual([2, 3, 4]);
});

test.each(['', 'truncated'])("'%s' leaves a stored session alone", async (text) => {
  const { start } = await appWithToken();
  await start().add('b');
  expect(await start(text).add('c')).toBe(3);
});

test('a text that is no token fails the call, and is not stored', async () => {
  const { start } = await appWithToken();
  await expect(start('undefined').add('b')).rejects.toThrow('expected a session token');
  expect(await start().add('b')).toBe(2);
});

test('an unused session does not restore its token after a logout', async () => {
  const { start, storage } = await appWithToken();
  const beforeClear = start();
  clearSession(start());
  expect(await beforeClear.add('b')).toBe(1);
  storage.removeItem('cart');
  const beforeRemoval = start();
  await setImmediate();
  storage.removeItem('cart');
  expect(await beforeRemoval.add('b')).toBe(1);
});

test.each([1, 2, 3])("a token's unfinished call is kept if write %d fails", async (failingWrite) => {
  const { start, storage, source, world } = await appWithToken();
  world.isDown = true;
  await failureOf(source.checkOut('good'));
  const setItem = storage.setItem.bind(storage);
  let writes = 0;
  vi.spyOn(storage, 'setItem').mockImplementation((name, value) => {
    if (++writes === failingWrite) throw new Error('quota exceeded');
    setItem(name, value);
  });
  await expect(start(await source.save()).add('b')).rejects.toMatchObject({ code: 'unfinished' });
});

test("it works without a storage, and cannot be combined with 'from'", async () => {
  const { open, token } = await appWithToken();
  expect(await open().session({ initialToken: token }).add('b')).toBe(2);
  expect(() => open().session({ from: token, initialToken: token })).toThrow('not both');
});
