// The manual's stores, and those of 1.0.0, against real databases that fail.
import { spawnSync } from 'node:child_process';
import { cpSync, mkdirSync, mkdtempSync, readFileSync, rmSync, symlinkSync, writeFileSync } from 'node:fs';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { lacks, missingProgram } from '@rserpool/testkit/needs';
import { missingPostgres } from '@rserpool/testkit/postgres';
import pg from 'pg';
import { type Call, handler, type Store, sweep } from 'rserpool/rpc/handler';
import { describe, expect, onTestFinished, test } from 'vitest';
import {
  filesOfRelease,
  openPostgresStore,
  openRedisStore,
  postgresUrl,
  redisUrl,
  root,
  startAddress,
  startPgBouncer,
  startPostgres,
  startRedis,
  type StoreFiles,
  todaysFiles,
} from './databases.ts';

type OnStep = (step: string, key: string) => unknown;

class Chat {
  texts: string[] = [];
  async ask(text: string, call: Call<OnStep>): Promise<void> {
    for (const name of ['bill', 'answer'])
      await call.step(name, ({ key }) => call.context(`${text} ${name}`, key));
    this.texts.push(text);
  }
  add(text: string): void {
    this.texts.push(text);
  }
  history(): string[] {
    return this.texts;
  }
}

function chatsOn(store: Store, onStep: OnStep = () => undefined) {
  const common = { pool: 'chats', key: 'ab'.repeat(32), owner: () => 'ann', log: () => undefined };
  return handler(Chat, { ...common, methods: ['ask', 'add', 'history'], store, context: onStep });
}

const down: OnStep = () => Promise.reject(new Error('down'));
const patiently = { timeoutMs: 100_000 };
const tenIds = Array.from({ length: 10 }, (_, index) => `chat ${index}`);

/** Starts a database, and opens a store that reaches it through an address. */
async function postgresWith(files: StoreFiles, hasPgBouncer = false) {
  const postgres = await startPostgres(files);
  const address = await startAddress(hasPgBouncer ? await startPgBouncer(postgres) : postgres.port);
  const { store } = await openPostgresStore(postgresUrl(address.port), files);
  return { postgres, address, store, restart: () => postgres.crash().then(() => postgres.boot()) };
}

async function redisWith(files: StoreFiles) {
  const server = await startRedis('--repl-diskless-sync-delay', '0');
  const address = await startAddress(server.port);
  const { store } = await openRedisStore(redisUrl(address.port), files);
  return { server, address, store, restart: server.restart };
}

const lacksPostgres = lacks(missingPostgres());
const lacksPgBouncer = lacks(missingPostgres(), missingProgram('pgbouncer'));
const lacksRedis = lacks(missingProgram('redis-server', 'redis-cli'));

const todays = [
  { name: 'PostgreSQL', start: () => postgresWith(todaysFiles), isMissing: lacksPostgres },
  { name: 'PgBouncer', start: () => postgresWith(todaysFiles, true), isMissing: lacksPgBouncer },
  { name: 'Redis', start: () => redisWith(todaysFiles), isMissing: lacksRedis },
];
const ofRelease = [
  { name: 'PostgreSQL of 1.0.0', start: () => postgresWith(filesOfRelease), isMissing: lacksPostgres },
  { name: 'Redis of 1.0.0', start: () => redisWith(filesOfRelease), isMissing: lacksRedis },
];

for (const { name, start, isMissing } of [...todays, ...ofRelease])
  describe.skipIf(isMissing)(`the store for ${name}`, () => {
    test('lets racing holders lose and double nothing while the database is killed', async () => {
      const { store, restart } = await start();
      const keys = new Map<string, string>();
      let restarts = Promise.resolve();
      const talk = async (holder: number): Promise<void> => {
        const chat = chatsOn(store, (step, key) => void keys.set(key, step)).session({ id: 'chat 1' });
        for (let turn = 0; turn < 20; turn++) {
          if (holder === 0 && turn % 5 === 1) restarts = restarts.then(restart);
          await chat[turn % 2 === 0 ? 'ask' : 'add'](`${holder}.${turn}`, patiently);
        }
      };
      await Promise.all([0, 1, 2, 3].map(talk));
      await restarts;
      const texts = await chatsOn(store).session({ id: 'chat 1' }).history(undefined, patiently);
      const counts = [texts.length, new Set(texts).size, keys.size, new Set(keys.values()).size];
      expect(counts).toEqual([80, 80, 80, 80]);
    });

    test('recovers when all its connections fall silent', async () => {
      const { store, address } = await start();
      const chats = chatsOn(store);
      const addToAll = (text: string) =>
        Promise.all(tenIds.map((id) => chats.session({ id }).add(text, patiently)));
      await addToAll('before');
      address.silence();
      await addToAll('after');
      for (const id of tenIds) expect(await chats.session({ id }).history()).toEqual(['before', 'after']);
    });

    test('keeps a long call, and many keys', async () => {
      const { store } = await start();
      const chat = chatsOn(store, () => 'x'.repeat(100_000)).session({ id: 'chat' });
      await chat.ask('long');
      for (let index = 0; index < 120; index++) await chat.add('short', { key: `key ${index}` });
      await expect(chat.add('short', { key: 'key 0' })).rejects.toMatchObject({ code: 'duplicate-key' });
      expect(await chat.history()).toHaveLength(121);
    });
  });

for (const { name, start, isMissing } of todays)
  describe.skipIf(isMissing)(`the store for ${name}`, () => {
    test('compares and sets, lists by prefix, and deletes', async () => {
      const { store } = await start();
      const set = (entry: string, tag: string, expectedTag: string, isUnfinished: boolean) =>
        store.set(entry, { tag, value: `value ${tag}` }, expectedTag, { isUnfinished });
      const listed = async () => (await store.listUnfinished?.('a%20_/'))?.toSorted();
      const [first, second] = ["a%20_/Köln's *", 'a%20_/2'];
      expect([await store.get(first), await set(first, 'A', 'X', true)]).toEqual([undefined, false]);
      for (const entry of [first, second, 'a%20b/1']) expect(await set(entry, 'A', '', true)).toBe(true);
      expect([await set(first, 'B', '', false), await set(first, 'B', 'X', false)]).toEqual([false, false]);
      expect(await listed()).toEqual([second, first]);
      expect([await set(first, 'B', 'A', false), await listed()]).toEqual([true, [second]]);
      expect(await store.get(first)).toEqual({ tag: 'B', value: 'value B' });
      await store.delete?.(first);
      expect([await store.get(first), await set(first, 'C', '', false)]).toEqual([undefined, true]);
    });

    test('lets a sweep find an unfinished call', async () => {
      const { store } = await start();
      const chats = chatsOn(store);
      await chats.session({ id: 'idle' }).ask('hi');
      await expect(chatsOn(store, down).session({ id: 'a/b' }).ask('hi')).rejects.toMatchObject({
        unfinished: true,
      });
      expect(await sweep(chats)).toEqual({ finished: ['a/b'], failed: [] });
      expect(await chats.session({ id: 'a/b' }).history()).toEqual(['hi']);
      expect(await store.listUnfinished?.('chats/')).toEqual([]);
    });
  });

for (const hasPgBouncer of [false, true])
  test.skipIf(hasPgBouncer ? lacksPgBouncer : lacksPostgres)(
    `queries do not pile up behind a locked table${hasPgBouncer ? ', with PgBouncer' : ''}`,
    async () => {
      const { store, postgres } = await postgresWith(todaysFiles, hasPgBouncer);
      const migration = new pg.Client(postgres.url);
      await migration.connect();
      await migration.query('BEGIN; LOCK TABLE sessions');
      const countOfWaiting = "SELECT count(*) FROM pg_stat_activity WHERE wait_event_type = 'Lock'";
      const countWaiting = async () => Number((await postgres.query(countOfWaiting))[0]);
      const reads = Promise.allSettled(tenIds.map((id) => store.get(id)));
      await expect.poll(countWaiting).toBeGreaterThan(0);
      expect((await reads).map(({ status }) => status)).toEqual(tenIds.map(() => 'rejected'));
      await expect.poll(countWaiting).toBe(0);
      const chat = chatsOn(store).session({ id: 'chat' });
      const added = chat.add('during', patiently);
      await expect.poll(countWaiting).toBe(1);
      await migration.end();
      await added;
      expect(await chat.history()).toEqual(['during']);
    },
  );

describe.skipIf(lacksPostgres)('PostgreSQL', () => {
  test('a holder that only reads leaves a replica, and never returns its data', async () => {
    const { store, postgres, address } = await postgresWith(todaysFiles);
    const writer = chatsOn((await openPostgresStore(postgres.url)).store).session({ id: 'chat' });
    await writer.add('old');
    const replica = await postgres.startStaleReplica();
    onTestFinished(() => replica.stop());
    await writer.add('new');
    address.to = replica.port;
    for (const name of ['chats/chat', 'chats/none'])
      await expect(store.get(name)).rejects.toThrow('read-only');
    await Promise.all(tenIds.map(async () => store.listUnfinished?.('chats/'))); // leaves idle connections there
    address.to = postgres.port;
    expect(await chatsOn(store).session({ id: 'chat' }).history(undefined, patiently)).toEqual([
      'old',
      'new',
    ]);
  });

  test('an upgraded table of 1.0.0 serves both stores, and has the time of the last write', async () => {
    const { store: before, postgres } = await postgresWith(filesOfRelease);
    await expect(chatsOn(before, down).session({ id: 'open' }).ask('hi')).rejects.toMatchObject({
      unfinished: true,
    });
    await postgres.query(`
      ALTER TABLE sessions
        ADD unfinished boolean NOT NULL DEFAULT false,
        ADD written_at timestamptz NOT NULL DEFAULT now();
      ${readFileSync(root + todaysFiles.schema, 'utf8')}`);
    const chats = chatsOn((await openPostgresStore(postgres.url)).store);
    await chatsOn(before).session({ id: 'both' }).add('old');
    await postgres.query(`
      UPDATE sessions SET unfinished = true WHERE name NOT LIKE '#%' AND value LIKE '%"open":{%'`);
    const [start] = await postgres.query('SELECT now()');
    await chats.session({ id: 'both' }).add('new');
    expect(await postgres.query(`SELECT name FROM sessions WHERE written_at > '${start}'`)).toEqual([
      'chats/both',
    ]);
    expect(await chatsOn(before).session({ id: 'both' }).history()).toEqual(['old', 'new']);
    expect(await sweep(chats)).toEqual({ finished: ['open'], failed: [] });
  });

  test('the list of unfinished sessions comes from an index', async () => {
    const postgres = await startPostgres();
    const [, list = ''] = /const list = '(.*)'/.exec(readFileSync(root + todaysFiles.postgres, 'utf8')) ?? [];
    const plan = await postgres.query(`
      INSERT INTO sessions SELECT 'chats/' || n, '', '', n < 9 FROM generate_series(1, 20000) n;
      ANALYZE; EXPLAIN ${list.replace('$1', "'chats/'")}`);
    expect(plan.join()).toContain('sessions_unfinished');
  });
});

describe.skipIf(lacksRedis)('Redis', () => {
  test('holders leave a demoted primary, also one that only reads', async () => {
    const { store, server, address } = await redisWith(todaysFiles);
    const replica = await startRedis('--replicaof', '127.0.0.1', String(server.port));
    const writer = chatsOn(store).session({ id: 'chat' });
    const reader = chatsOn((await openRedisStore(redisUrl(address.port))).store).session({ id: 'chat' });
    await writer.add('old');
    expect(await reader.history()).toEqual(['old']);
    await expect.poll(() => server.command('info', 'replication')).toContain('state=online');
    await server.command('failover');
    await expect.poll(() => server.command('info', 'replication')).toMatch(/role:slave[^]*no-failover/);
    address.to = replica.port;
    await server.command('config', 'set', 'masterauth', 'wrong');
    await replica.command('client', 'kill', 'type', 'replica'); // the former primary falls behind
    await writer.add('new', patiently);
    expect(await server.command('info', 'replication')).toContain('master_link_status:down');
    expect(await reader.history(undefined, patiently)).toEqual(['old', 'new']);
  });

  test('a write whose connection breaks fails, and is not sent again', async () => {
    const { store, address } = await redisWith(todaysFiles);
    await store.get('a');
    address.silence();
    await expect(store.set('a', { tag: 'A', value: '' }, '', { isUnfinished: false })).rejects.toThrow(
      /retries/,
    );
    expect(await store.get('a')).toBeUndefined();
  });

  test('a full server still answers reads, and has the entries of 1.0.0', async () => {
    const { store, server } = await redisWith(todaysFiles);
    const { store: before } = await openRedisStore(redisUrl(server.port), filesOfRelease);
    await chatsOn(before).session({ id: 'chat' }).add('old');
    await server.command('config', 'set', 'maxmemory', '1');
    await expect(store.set('a', { tag: 'A', value: '' }, '', { isUnfinished: true })).rejects.toThrow('OOM');
    expect(await chatsOn(store).session({ id: 'chat' }).history()).toEqual(['old']);
  });
});

test("both stores compile with the strict settings of 'tsc --init'", () => {
  const folder = mkdtempSync(join(tmpdir(), 'rserpool-stores-'));
  onTestFinished(() => rmSync(folder, { recursive: true }));
  mkdirSync(join(folder, 'node_modules'));
  for (const name of ['pg', 'ioredis', '@types', 'rserpool'])
    symlinkSync(join(root, 'node_modules', name), join(folder, 'node_modules', name));
  for (const name of ['postgres', 'redis'] as const)
    cpSync(root + todaysFiles[name], join(folder, `${name}.ts`));
  writeFileSync(join(folder, 'package.json'), '{ "type": "module" }');
  const tsc = join(root, 'node_modules/typescript-native/bin/tsc');
  const run = (...words: string[]) =>
    spawnSync(process.execPath, [tsc, ...words], { cwd: folder, encoding: 'utf8' });
  expect(run('--init').status).toBe(0);
  expect(run('--noEmit', '--types', 'node')).toMatchObject({ stdout: '', status: 0 });
});
