// Who may abandon a named session's call, what no longer starts afterwards, and what an operator learns.
import { setTimeout as sleep } from 'node:timers/promises';
import { deferred } from '@rserpool/pool/internal';
import { until } from '@rserpool/testkit/until';
import { abandon, type Call, CallError, type ServerHook, unfinished } from 'rserpool/rpc';
import * as page from 'rserpool/rpc/browser';
import { handler } from 'rserpool/rpc/handler';
import { expect, onTestFinished, test } from 'vitest';
import { key, recordingLog, servedPool } from '../calls-world.ts';
import { errorOf, servedOrder, unavailable } from '../step-support.ts';
import { accountPool, as } from './accounts.ts';
import { chatSite } from './chat-site.ts';
import { MemoryStore } from './memory-store.ts';

test('a page sees neither steps nor keys, and may not abandon by default', async () => {
  const site = chatSite(1, { abandonable: ['ask'] });
  const chat = site.open();
  site.failOnce('charge');
  await errorOf(chat.pay('tea'));
  site.traffic.received = '';

  const message = expect.stringContaining("'abandonable'") as unknown;
  await expect(page.abandon(chat)).rejects.toMatchObject({ code: 'access-denied', message });
  const open = await page.unfinished(chat);
  expect(open).toEqual({ method: 'pay', input: 'tea' });
  expect(Object.getOwnPropertyNames(open)).not.toContain('isPermitted');
  expect(site.traffic.received).not.toContain('charge');
  expect(await open?.resume()).toBe(1);
});

test('a page abandons a call of a method in the option, and only the log has its steps', async () => {
  const { log, logged } = recordingLog();
  const site = chatSite(1, { abandonable: ['pay'], log });
  const chat = site.open();
  site.failOnce('charge');
  await errorOf(chat.pay('tea'));
  site.traffic.received = '';
  await page.abandon(chat);

  const stepKeys = site.runs.map((run) => run.key).join(', ');
  expect(logged('call abandoned')).toMatchObject([{ session: 'c1', steps: 'quote, charge', stepKeys }]);
  expect([await page.unfinished(chat), await chat.add('milk')]).toEqual([undefined, 1]);
  expect(site.traffic.received).not.toContain('charge');
});

test('for a page, a call of a method that its handler does not list does not exist', async () => {
  const office = chatSite(1);
  office.failOnce('charge');
  await errorOf(office.open().pay('under review'));
  const options = { pool: 'chats', key, methods: ['read'], store: office.store, owner: () => 'ann' } as const;
  class Chat {
    turns: string[] = [];
    read(): string[] {
      return this.turns;
    }
  }
  const route = handler(Chat, { ...options, abandonable: ['read'] });
  onTestFinished(() => route.drain(0));
  const writes = office.store.written.length;

  const shop = office.open('ann', { fetch: (to, init) => route(new Request(to, init)) });
  expect(await page.unfinished(shop)).toBeUndefined();
  // The browser client sends `$abandon` only for a call that it has seen.
  const fetch: page.PageOptions['fetch'] = (to, init) =>
    route(new Request(to.replace(/[^/]+$/, '$abandon'), init));
  await page.unfinished(office.open('ann', { fetch }));

  expect(office.store.written).toHaveLength(writes);
  expect(await page.unfinished(office.open())).toEqual({ method: 'pay', input: 'under review' });
});

test("an overflowed call of an unlisted method stays hidden in a page's error", async () => {
  const office = chatSite(1, { maxStateBytes: 1_000 });
  await errorOf(office.open().pay('under review'.padEnd(1_200)));
  const shop = chatSite(1, { methods: ['add'], store: office.store, maxStateBytes: 1_000 });

  expect((await errorOf(shop.open().add('tea'))).code).toBe('state-too-large');
  expect(shop.traffic.received).not.toMatch(/pay|under review/);
});

test("the option 'abandonable' needs a store, and names listed methods", () => {
  class Chat {
    ask(): number {
      return 1;
    }
    purge(): number {
      return 0;
    }
  }
  const options = { pool: 'chats', key, methods: ['ask'], owner: () => 'ann' } as const;
  const store = new MemoryStore();
  expect(() => handler(Chat, { ...options, store, abandonable: ['purge'] })).toThrow(/abandonable.*purge/);
  expect(() => handler(Chat, { ...options, abandonable: ['ask'] })).toThrow("needs the option 'store'");
});

test("the log and 'unfinished' name the session, the steps and their keys", async () => {
  const [server, holder] = [recordingLog(), recordingLog()];
  const { open, during, runs } = await accountPool({ log: server.log });
  const account = open({ log: holder.log });
  during['ship'] = unavailable;
  await errorOf(account.pay('tea'));
  const [charge, ship] = runs.map((run) => run.key);
  const fields = { session: 'a1', method: 'pay', steps: 'charge, ship', stepKeys: `${charge}, ${ship}` };

  const found = await unfinished(account);
  expect(found).toEqual({
    ...{ method: 'pay', input: 'tea', isRunning: false, isStopped: false },
    ageMs: expect.any(Number) as unknown,
    steps: [
      { name: 'charge', key: charge },
      { name: 'ship', key: ship },
    ],
  });
  await abandon(account);
  await abandon(account);
  const [first, ...others] = server.logged('call unfinished');
  expect([first, others]).toMatchObject([fields, []]);
  expect(holder.logged('call abandoned')).toMatchObject([{ ...fields, level: 'warn', key: first?.['key'] }]);
  expect(server.logged('call abandoned')).toEqual([]);

  await errorOf(account.pay('milk'));
  during['ship'] = undefined;
  await (await unfinished(account))?.resume();
  expect(server.logged('call recovered')).toMatchObject([{ session: 'a1', steps: 'charge, ship' }]);
});

test('a caller without permission for the method sees no steps', async () => {
  const around: ServerHook = (call, next) => {
    if (call.method === 'pay' && call.meta['user'] !== 'ann') throw new CallError('forbidden', 'No.');
    return next();
  };
  const { open, during } = await accountPool({ around });
  during['ship'] = unavailable;
  await errorOf(open(as('ann')).pay('tea'));

  expect(await unfinished(open(as('bob')))).toMatchObject({ input: undefined, steps: undefined });
  await expect(abandon(open(as('bob')))).rejects.toMatchObject({ code: 'forbidden' });
});

test('an ordinary session logs its abandonment', async () => {
  const { log, logged } = recordingLog();
  const { order } = await servedOrder((call) => call.step('ship', unavailable), { log });
  await errorOf(order.run());
  await order.save({ abandon: true });
  await order.save({ abandon: true });

  const callKey = logged('call unfinished')[0]?.['key'];
  expect(logged('call abandoned')).toMatchObject([{ level: 'warn', method: 'run', key: callKey }]);
});

/** Its step fails until the test ends. The holder that runs it has a store of its own, whose answers the test can hold back. */
async function retryingOrder() {
  const attempts = { count: 0 };
  class Order {
    run(_: undefined, call: Call): Promise<unknown> {
      const options = { retries: 100, retryDelayMs: 20 };
      return call.step('pay', () => (attempts.count++, unavailable()), options);
    }
  }
  const { newClient } = await servedPool(Order);
  const store = new MemoryStore();
  const answers = { afterWrite: (): unknown => undefined };
  const slowStore = {
    get: (name: string) => store.get(name),
    async set(...write: Parameters<MemoryStore['set']>) {
      const isWritten = await store.set(...write);
      await answers.afterWrite();
      return isWritten;
    },
  };
  const operator = () => newClient({ store }).session({ id: 'o1' });
  const run = () => errorOf(newClient({ store: slowStore }).session({ id: 'o1' }).run());
  return { attempts, answers, store, operator, run };
}

test('no retry starts once the call is dropped, and each abandonment waits for the lease', async () => {
  const { attempts, store, operator, run } = await retryingOrder();
  const failure = run();
  await until(() => attempts.count > 0);
  const first = abandon(operator());
  await until(() => store.written.some((value) => value.includes('dropped')));
  const lastOpen = store.written.findLast((value) => value.includes('"open"'));
  const { untilMs } = (JSON.parse(lastOpen ?? '') as { open: { untilMs: number } }).open;
  const attemptsBefore = attempts.count;

  await Promise.race([first, abandon(operator())]);
  expect(Date.now()).toBeGreaterThanOrEqual(untilMs - 5); // timers and the wall clock round differently
  await first;
  expect(attempts.count).toBeLessThanOrEqual(attemptsBefore + 1); // one may have been confirmed
  expect((await failure).code).toBe('state-conflict');
}, 20_000);

test("a confirmation that arrives after 'abandon' has resolved starts no step", async () => {
  const { attempts, answers, store, operator, run } = await retryingOrder();
  const answered = deferred();
  answers.afterWrite = () => answered.promise;
  const failure = run();
  await until(() => store.written.length > 0);
  await abandon(operator());
  answered.resolve();

  await failure;
  await sleep(100);
  expect(attempts.count).toBe(0);
}, 20_000);
