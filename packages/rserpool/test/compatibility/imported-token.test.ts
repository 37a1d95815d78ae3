// The recipe of docs/rpc/browser.md for starting a stored session from a token.
import { clearSession, unfinished } from 'rserpool/browser';
import { expect, test } from 'vitest';
import { appOf } from './deprecated-world.ts';

test('a token that is imported at login reaches all components, and ends with the logout', async () => {
  const { open, storage } = appOf(1);
  const source = open().session();
  await source.add('a');
  const from = await source.save();
  const component = () => open().session({ storage, name: 'cart' });
  const badge = component();
  for (let login = 0; login < 2; login++) {
    await badge.view();
    await unfinished(open().session({ storage, name: 'cart', from }));
    const [first, second, unused] = [component(), component(), component()];
    expect([await second.add('b'), await first.add('c'), await badge.add('d')]).toEqual([2, 3, 4]);
    clearSession(first);
    expect(await unused.add('e')).toBe(1);
  }
});
