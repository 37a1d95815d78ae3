import { randomUUID } from 'node:crypto';
import { setTimeout as sleep } from 'node:timers/promises';
import { expect, test, vi } from 'vitest';
import { stateKeys } from '../../../pool/src/pool-element/state-key-text.ts';
import { saveSession } from '../../src/index.ts';
import type { Call } from '../../src/index.ts';
import { testPool } from '../sctp-test-pool.ts';
import { failureOf, servedPool } from '../calls-world.ts';
import { ignoreStalls } from '../../../pool/test/world.ts';

class Cart {
  id = randomUUID();
  count = 0;
  add(): number {
    return ++this.count;
  }
  look(_: undefined, { key }: Call): { id: string; key: string } {
    return { id: this.id, key };
  }
}

/** Their identifiers in cookies are the same. */
const [oldKey, newKey] = ['01'.padStart(64, '0'), '25'.padStart(64, '0')];

test('a token has the state after the calls before it, and each holder continues by itself', async () => {
  const { pool, newClient, replace } = await servedPool(Cart);
  const cart = pool.session();
  const [, , from] = await Promise.all([cart.add(), cart.add(), cart.save(), cart.add()]);
  expect(encodeURIComponent(from)).toBe(from);
  await replace('abort');
  const other = newClient();
  expect([await other.session({ from }).add(), await other.session({ from: `${from}\n` }).add()]).toEqual([
    3, 3,
  ]);
  expect(await cart.add()).toBe(4);
});

test('holders of one token make the same keys, and the next token makes others', async () => {
  const { pool, newClient } = await servedPool(Cart);
  const cart = pool.session();
  const from = await cart.save();
  const twin = newClient().session({ from });
  const looks = [await cart.look(), await cart.look()];
  expect([await twin.look(), await twin.look()]).toEqual(looks);
  looks.push(await pool.session({ from: await twin.save() }).look());
  expect(new Set(looks.map(({ key }) => key)).size).toBe(3);
  expect(new Set(looks.map(({ id }) => id)).size).toBe(1);
});

test('a token that is changed, cut off, of another key or too old fails with its own code', async () => {
  const { pool, replace } = await servedPool(Cart, { key: oldKey });
  const token = await pool.session().save();
  const changed = [5, 9, 40, 100].map(
    (at) => token.slice(0, at) + (token[at] === 'A' ? 'B' : 'A') + token.slice(at + 1),
  );
  for (const from of [
    '',
    'undefined',
    's1.',
    token.slice(0, 43),
    `${token}!`,
    token.repeat(1_000),
    ...changed,
  ])
    expect(await failureOf(pool.session({ from }).add())).toEqual(['state-refused', false]);
  await sleep(5);
  expect(await failureOf(pool.session({ from: token, maxAgeMs: 1 }).save())).toEqual([
    'token-expired',
    false,
  ]);
  const open = pool.session({ from: token });
  await open.add();
  await replace('drain', { maxTokenAgeMs: 1 });
  expect(await failureOf(pool.session({ from: token }).add())).toEqual(['token-expired', false]);
  expect(await open.add()).toBe(2);
  await replace('drain', { key: newKey });
  expect(await failureOf(open.add())).toEqual(['state-refused', false]);
  expect(() => pool.session(token as never)).toThrow('{ from: token }');
});

test('a class keeps its own method save, and an object has nothing to save', async () => {
  class Draft {
    saves = 0;
    save(): number {
      return ++this.saves;
    }
  }
  await using drafts = await testPool(Draft, { methods: ['save'] });
  const draft = drafts.session();
  expect(await draft.save()).toBe(1);
  expect(await drafts.session({ from: await saveSession(draft) }).save()).toBe(2);
  const { pool } = await servedPool({ ping: () => 1 } as unknown as typeof Cart);
  expect(await failureOf(pool.session().save())).toEqual(['no-state', false]);
});

test('sessions that make no call survive the replacement of a key', async () => {
  ignoreStalls(); // a draining server waits only two seconds for the renewal
  const { pool, replace } = await servedPool(Cart, { key: oldKey });
  const carts = Array.from({ length: 70 }, () => pool.session());
  await Promise.all(carts.map((cart) => cart.add()));
  for (const key of [`${oldKey},${newKey}`, `${newKey},${oldKey}`, newKey]) await replace('drain', { key });
  expect(await Promise.all(carts.map((cart) => cart.add()))).toEqual(carts.map(() => 2));
});

test.each([`"${oldKey}, ${newKey}"\n`, `\ufeff${oldKey}\r\n${newKey}\r\n`, ` 0x${oldKey},'${newKey}',`])(
  'keys are read as pasted: %j',
  (pasted) => {
    const fingerprintsOf = (text: string): string[] => stateKeys(text).map(({ fingerprint }) => fingerprint);
    expect(fingerprintsOf(pasted)).toEqual([oldKey, newKey].flatMap(fingerprintsOf));
  },
);

test('sessions share one connection, and idle ones take no room at the server', async () => {
  const { pool, addServer, replace } = await servedPool(Cart, {
    maxSessions: 2,
    policy: { name: 'priority', priority: 1 },
  });
  const server = await addServer({ policy: { name: 'priority', priority: 2 } });
  await replace('abort');
  const carts = Array.from({ length: 10 }, () => pool.session());
  for (const count of [1, 2]) for (const cart of carts) expect(await cart.add()).toBe(count);
  expect(server.sessions.size).toBe(1);
});

test('testPool moves a session after each call', async () => {
  const onFailover = vi.fn();
  await using carts = await testPool(Cart, { client: { onFailover }, methods: ['add'] });
  const cart = carts.session();
  expect([await cart.add(), ...(await Promise.all([cart.add(), cart.add()]))]).toEqual([1, 2, 3]);
  expect(onFailover).toHaveBeenCalledTimes(2);
});
