// Runs the manual's examples for named sessions as they are printed, on PostgreSQL.
import { lacks } from '@rserpool/testkit/needs';
import { missingPostgres } from '@rserpool/testkit/postgres';
import {
  type Call,
  CallError,
  connect,
  deleteSession,
  resealSession,
  silent,
  type Store,
  sweep,
  unfinished,
} from 'rserpool/rpc';
import { testPool } from 'rserpool/rpc/testing';
import { expect, onTestFinished, test } from 'vitest';
import { openPostgresStore, startPostgres } from './databases.ts';
import { readPage } from './page-blocks.ts';
import { evaluate, examples } from './page-examples.ts';

const page = 'rpc/named-sessions.md';

/** Runs an example below a heading. @param result an expression that is evaluated after it */
function run<Result>(heading: string, names: object, result = '', index = 0): Promise<Result> {
  const code = examples(page, heading)[index];
  return (evaluate(`async () => { ${code} return ${result}; }`, names) as () => Promise<Result>)();
}

async function postgresStore() {
  const postgres = await startPostgres();
  return openPostgresStore(postgres.url);
}

/** @param onStep gets the step's text and name, and its key */
async function chatsOn(store: Store, onStep: (step: string, key: string) => unknown, options = {}) {
  class Chat {
    texts: string[] = [];
    async ask(text: string, call: Call): Promise<void> {
      for (const name of ['bill', 'answer'])
        await call.step(name, ({ key }) => onStep(`${text} ${name}`, key));
      this.texts.push(text);
    }
    add(text: string): void {
      this.texts.push(text);
    }
    history(): string[] {
      return this.texts;
    }
  }
  const pool = await testPool(Chat, { methods: ['ask', 'add', 'history'], store, log: silent, ...options });
  onTestFinished(() => pool.close());
  return pool;
}

test.skipIf(lacks(missingPostgres()))('the sweep of a key rotation reaches every idle session', async () => {
  const { db, store } = await postgresStore();
  const [oldKey, newKey] = ['ab'.repeat(32), 'cd'.repeat(32)];
  const ids = ['a', 'b/c', 'Köln 100%'];
  const chatsWith = (key: string) => chatsOn(store, () => undefined, { key });
  const before = await chatsWith(oldKey);
  for (const id of ids) await before.session({ id }).add(id);
  const [loop = ''] = examples(page, 'Key rotation');
  const names = { db, resealSession, chats: await chatsWith(`${newKey},${oldKey}`) };
  await (evaluate(`async () => { ${loop.replaceAll('chats/', 'test/')} }`, names) as () => Promise<void>)();
  const after = await chatsWith(newKey);
  expect(await Promise.all(ids.map((id) => after.session({ id }).history()))).toEqual(ids.map((id) => [id]));
});

test.skipIf(lacks(missingPostgres()))(
  "a manager finishes a customer's call, and a stranger cannot",
  async () => {
    const { store } = await postgresStore();
    const userOf = (call: Call) => ({ id: call.meta['user'], isManager: call.meta['user'] === 'max' });
    const owner = await run('Who may use a session', { userOf, customerOfChat: () => 'ann' }, 'owner');
    let isDown = true;
    const chats = await chatsOn(store, () => (isDown ? Promise.reject(new Error('down')) : undefined), {
      owner,
    });
    const chat = chats.session({ id: 'c' });
    const as = (user: string) => ({ meta: { user } });
    await expect(chat.ask('hi', as('ann'))).rejects.toMatchObject({ code: 'unfinished' });
    await expect(unfinished(chat, as('eve'))).rejects.toMatchObject({ code: 'wrong-owner' });
    isDown = false;
    const manager = connect<new () => object>(chats.testAddress.pool, {
      ...{ registrars: chats.testAddress.registrars, store, log: silent },
      around: (call, next) => ((call.meta['user'] = 'max'), next()),
    });
    onTestFinished(() => manager.close());
    await run('Unfinished calls', { unfinished, chat: manager.session({ id: 'c' }) }, '', 1);
    expect(await chat.history(undefined, as('ann'))).toEqual(['hi']);
  },
);

test.skipIf(lacks(missingPostgres()))(
  'a deleted session leaves the entry that the manual describes',
  async () => {
    const { db, store } = await postgresStore();
    const Chat = await run<new () => { forget(): void }>('Deleting a session', { deleteSession }, 'Chat');
    await using chats = await testPool(Chat, { methods: ['forget'], store, log: silent });
    await chats.session({ id: 'c' }).forget();
    const [, start = ''] = /value begins with `(.*?)`/.exec(readPage(`docs/${page}`)) ?? [];
    const { rows } = await db.query<{ value: string }>('SELECT value FROM sessions');
    expect([start.length > 0, rows.map(({ value }) => value.slice(0, start.length))]).toEqual([
      true,
      [start],
    ]);
  },
);

test.skipIf(lacks(missingPostgres()))('the sweep finishes the calls that nobody touches', async () => {
  const { store } = await postgresStore();
  let isDown = true;
  const chats = await chatsOn(store, () => (isDown ? Promise.reject(new Error('down')) : undefined));
  await chats.session({ id: 'idle' }).add('old');
  await expect(chats.session({ id: 'c' }).ask('hi')).rejects.toMatchObject({ code: 'unfinished' });
  isDown = false;
  const swept = await run('Unfinished calls', { sweep, chats, serviceToken: 't' }, '[finished, failed]');
  expect([swept, await chats.session({ id: 'c' }).history()]).toEqual([[['c'], []], ['hi']]);
});

test.skipIf(lacks(missingPostgres()))(
  'a transfer counts once after a late retry, and refunds a refusal',
  async () => {
    const { store } = await postgresStore();
    class Wallet {
      cents = 100;
      add(cents: number, call: Call): number {
        if (cents > 0 && call.meta['session.id'] === 'closed')
          throw new CallError('closed-account', 'Closed.');
        return (this.cents += cents);
      }
    }
    await using pool = await testPool(Wallet, { methods: ['add'], store, log: silent });
    let losesAnswer = true;
    const wallets = {
      session: ({ id }: { id: string }) => ({
        async add(cents: number, options: object): Promise<void> {
          await pool.session({ id }).add(cents, options);
          if (id === 'shop' && losesAnswer) throw new Error('connection reset');
        },
      }),
    };
    type Transfer = new () => { run(order: { from: string; to: string; cents: number }): Promise<void> };
    const Transfer = await run<Transfer>('Guarantees', { wallets }, 'Transfer');
    await using transfers = await testPool(Transfer, { methods: ['run'], store, log: silent });
    const transfer = (to: string) =>
      transfers.session({ id: `to ${to}` }).run({ from: 'ann', to, cents: 30 }, { key: to });

    await expect(transfer('shop')).rejects.toMatchObject({ unfinished: true });
    losesAnswer = false;
    for (let sale = 0; sale < 150; sale++) await pool.session({ id: 'shop' }).add(1, { key: `sale ${sale}` });
    await transfer('shop');
    await expect(transfer('closed')).rejects.toMatchObject({ code: 'closed-account' });
    const balances = ['ann', 'shop', 'closed'].map((id) => pool.session({ id }).add(0));
    expect(await Promise.all(balances)).toEqual([70, 280, 100]);
  },
);
