// The entries of named sessions stay in the application's store through every upgrade.
import { readFileSync } from 'node:fs';
import { unfinished } from 'rserpool/rpc';
import { describe, expect, onTestFinished, test, vi } from 'vitest';
import { asAnn, order, shopOn } from './named-sessions/shop.ts';
import type { Recording } from './named-sessions/shop.ts';

const richLine = new Map([[1n, Buffer.from('rich')]]);

describe.each(['named-sessions/version-1.json', '9547608f/files/named-sessions.json'])(
  'the entries of %s',
  (file) => {
    const path = new URL(file, import.meta.url);
    const { during, after, shipKey } = JSON.parse(readFileSync(path, 'utf8')) as Recording;

    async function restored() {
      const [entries, charge, ship] = [{ ...during }, vi.fn(() => 'receipt 2'), vi.fn()];
      const shop = await shopOn(entries, charge, ship);
      onTestFinished(() => shop.close());
      return { entries, charge, ship, shop, account: shop.session({ id: 'änn/1' }) };
    }

    test('resume their call with its input, journal and idempotency key', async () => {
      const { account, charge, ship } = await restored();
      const open = await unfinished(account, asAnn);
      expect(open).toMatchObject({ method: 'pay', input: order, isRunning: false, isStopped: false });
      expect([await open?.resume(asAnn), charge.mock.calls, ship.mock.calls]).toEqual([
        'receipt 1',
        [],
        [[shipKey]],
      ]);
      expect(await account.read(undefined, asAnn)).toEqual([richLine, 'receipt 1']);
    });

    test('give the answer of a call that has ended', async () => {
      const { account, entries, ship } = await restored();
      const open = await unfinished(account, asAnn);
      Object.assign(entries, after);
      expect([await open?.resume(asAnn), ship.mock.calls]).toEqual(['receipt 1', []]);
    });

    test('keep their owner, their finished keys and their deletion', async () => {
      const { account, entries, shop } = await restored();
      Object.assign(entries, after);
      await expect(account.read(undefined, { meta: { user: 'eve' } })).rejects.toMatchObject({
        code: 'wrong-owner',
      });
      await expect(account.add(richLine, { ...asAnn, key: 'event 1' })).rejects.toMatchObject({
        code: 'duplicate-key',
      });
      expect(await shop.session({ id: 'deleted' }).read(undefined, asAnn)).toEqual([]);
    });
  },
);
