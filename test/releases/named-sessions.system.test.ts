// The entries of named sessions stay in the application's store through every upgrade.
import { readFileSync } from 'node:fs';
import { unfinished } from 'rserpool/rpc';
import { describe, expect, onTestFinished, test, vi } from 'vitest';
import { asAnn, busyKeyCount, order, shopOn } from './named-sessions/shop.ts';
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

describe.each([1, 2])('the entries of a busy session in version %i', (version) => {
  const path = new URL(`named-sessions/busy-version-${version}.json`, import.meta.url);
  const { during, after, shipKey } = JSON.parse(readFileSync(path, 'utf8')) as Recording;

  async function restored(entries: Recording['during']) {
    const [charge, ship] = [vi.fn(() => 'receipt 2'), vi.fn()];
    const shop = await shopOn(entries, charge, ship);
    onTestFinished(() => shop.close());
    return { charge, ship, account: shop.session({ id: 'busy' }) };
  }

  test('resume their call, which a change finishes only if its caller is recorded', async () => {
    const { account, charge, ship } = await restored({ ...during });
    const adding = account.add('next', asAnn);
    if (version === 1) await expect(adding).rejects.toMatchObject({ code: 'unfinished' });
    else await adding;
    await (await unfinished(account, asAnn))?.resume(asAnn);
    expect([charge.mock.calls, ship.mock.calls]).toEqual([[], [[shipKey]]]);
    expect(await account.read(undefined, asAnn)).toContain('long receipt '.repeat(100));
  });

  test('keep all their keys through 1,000 more, and through a deletion', async () => {
    const { account } = await restored({ ...during, ...after });
    for (let other = 0; other < 1_000; other++) await account.add(0, { ...asAnn, key: `other ${other}` });
    await account.forget(undefined, asAnn);
    for (let event = 0; event < busyKeyCount; event++)
      await expect(account.add(event, { ...asAnn, key: `event ${event}` })).rejects.toMatchObject({
        data: { first: 'succeeded' },
      });
  });

  if (version === 2)
    test('refuse the plain repeat of their call', async () => {
      const entries = { ...during, ...after };
      const { unclaimed } = JSON.parse(entries['test/busy']?.value ?? '') as {
        unclaimed: [{ untilMs: number }];
      };
      using now = vi.spyOn(Date, 'now');
      now.mockReturnValue(unclaimed[0].untilMs - 1_000);
      const { account } = await restored(entries);
      await expect(account.pay(order, asAnn)).rejects.toMatchObject({ code: 'duplicate-key' });
    });
});
