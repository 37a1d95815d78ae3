// A key runs once in its named session.
import type { CallError } from 'rserpool/rpc';
import { connect } from 'rserpool/rpc/browser';
import { type Call, CallError as HandlerError, handler } from 'rserpool/rpc/handler';
import { expect, onTestFinished, test } from 'vitest';
import { HeldStep, verdictOf } from '../steps/stop-support.ts';
import { key, url } from '../web-app.ts';
import { accountPool } from './accounts.ts';
import { MemoryStore } from './memory-store.ts';

const firstOf = (call: Promise<unknown>): Promise<unknown> =>
  call.catch((thrown: unknown) => ((thrown as CallError).data as { first: string }).first);

test('also if its call has changed nothing', async () => {
  const account = (await accountPool()).open();
  expect(await account.take(1, { key: 'k' })).toBe('refused');
  await account.add('tea');
  const error = (await account.take(1, { key: 'k' }).catch((thrown: unknown) => thrown)) as CallError;
  expect([error.data, await error.done, await account.read()]).toEqual([
    { first: 'unchanged' },
    undefined,
    ['tea'],
  ]);
});

test('and such a call waits for running steps like a change', async () => {
  const { open, during } = await accountPool();
  const ship = new HeldStep();
  during['ship'] = ship.run as never;
  const paying = open().pay('tea');
  await ship.started();
  const taking = open().take(1, { key: 'k' });
  expect(await open().take(1)).toBe('refused');
  ship.end();
  expect([await paying, await taking]).toEqual(['paid tea', ['tea']]);
});

test('however many calls come between, and after a deletion, in an entry that stays small', async () => {
  const { open, store } = await accountPool();
  const account = open();
  await account.add('tea', { key: 'drink' });
  await account.clear();
  for (let event = 0; event < 300; event++) await account.take(event + 1, { key: `event ${event}` });
  const repeatAll = (): Promise<unknown[]> =>
    Promise.all(
      Array.from({ length: 300 }, (_, event) => firstOf(account.take(event + 1, { key: `event ${event}` }))),
    );
  expect(await repeatAll()).toEqual(Array(300).fill('unchanged'));
  expect(store.entries.get('Pool/a1')?.value.length).toBeLessThan(16_000);
  await account.forget(undefined, { key: 'goodbye' });
  await account.add('new');
  expect(await repeatAll()).toEqual(Array(300).fill('unchanged'));
  expect([
    await firstOf(account.add('coffee', { key: 'drink' })),
    await firstOf(account.forget(undefined, { key: 'goodbye' })),
  ]).toEqual(['other-input', 'succeeded']);
  expect([
    await account.add('more', { key: 'event 0' }),
    await open({}, 'a2').take(1, { key: 'event 0' }),
  ]).toEqual([2, 'refused']);
  expect([...store.entries.keys()].filter((name) => name.startsWith('Pool/'))).toEqual([
    'Pool/a1',
    'Pool/a2',
  ]);
});

test('also beside a state that fills its cookie', async () => {
  const account = (await accountPool()).open();
  for (let event = 0; event < 60; event++) await account.take(1, { key: `event ${event}` });
  await account.add('x'.repeat(1_039_950));
  expect(await firstOf(account.take(1, { key: 'event 0' }))).toBe('unchanged');
});

test.each([0, 150])('whether a page or a webhook comes first, with %i calls between', async (between) => {
  const captures = new Set<string>();
  class Order {
    cents = 0;
    async confirm(cents: number, call: Call): Promise<number> {
      await call.step('capture', (step) => void captures.add(step.key));
      if (cents === 0) throw new HandlerError('empty', 'Nothing to confirm.');
      return (this.cents += cents);
    }
    look(): number {
      return this.cents;
    }
  }
  const options = { pool: 'orders', key, store: new MemoryStore(), owner: () => 'ann', log: () => undefined };
  const route = handler(Order, { ...options, methods: ['confirm', 'look'] });
  onTestFinished(() => route.drain(0));
  const webhook = route.session({ id: 'o' });
  const page = connect<typeof Order>(url, { fetch: (to, init) => route(new Request(to, init)) }).session({
    id: 'o',
  });
  await page.confirm(100, { key: 'a' });
  await webhook.confirm(10, { key: 'b' });
  for (let other = 0; other < between; other++) await webhook.look(undefined, { key: `other ${other}` });
  expect([
    await firstOf(webhook.confirm(100, { key: 'a' })),
    await firstOf(page.confirm(10, { key: 'b' })),
  ]).toEqual(['succeeded', 'succeeded']);
  // After a failure, only the same kind of client would get the same idempotency key.
  const tries = [];
  for (const client of [page, webhook, page])
    tries.push(await client.confirm(0, { key: 'c' }).catch(verdictOf));
  expect([tries, captures.size, await page.look()]).toEqual([['empty', 'duplicate-key', 'empty'], 3, 110]);
});
