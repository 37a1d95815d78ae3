// Tokens, key folders and an access file. The make-files.mjs of their release says how they were made.
import { readFileSync } from 'node:fs';
import { join } from 'node:path';
import type { Release } from '@rserpool/testkit/releases';
import { poolHandle } from '@rserpool/wire';
import { PoolElement, PoolUser, readAccessFile, Registrar, silent } from 'rserpool';
import type { ServedSession } from 'rserpool';
import { connect, serve } from 'rserpool/rpc';
import type { Call } from 'rserpool/rpc';
import { afterEach, describe, expect, onTestFinished, test, vi } from 'vitest';
import { runHere } from '../../packages/cli/test/run-here.ts';
import { cleanUp, current, project, readFixture, unpack } from './project.ts';

afterEach(cleanUp);

type Tokens<Name extends string> = Record<Name, { token: string; savedAtMs: number; nextKey: string }>;

const tokens = {
  '1cb8fd47': readFixture('1cb8fd47', 'tokens.json') as Tokens<'rich' | 'keyless' | 'credential'>,
  '61c7fb14': readFixture('61c7fb14', 'tokens.json') as Tokens<
    'keyless' | 'credential' | 'compatibility 0.1' | 'compatibility 0.2'
  >,
  '9547608f': readFixture('9547608f', 'tokens.json') as Tokens<'credential'>,
};
const stateKey = '5e'.repeat(32);
const plain = { items: ['tea', 'line\nbreak'], at: '2024-02-29T12:00:00.123Z' };

class Cart {
  nextKey(_: undefined, { key }: Call): string {
    return key;
  }

  look(_: undefined, { identity }: Call): { state: Record<string, unknown>; identity: string | undefined } {
    return { state: Object.fromEntries(Object.entries(this)), identity };
  }
}

/** @param folderOf the credential of each identity */
async function cartPool(options: { key?: string }, folderOf?: (identity: string) => string) {
  const as = (identity: string) => ({ log: silent, credential: folderOf?.(identity) });
  const registrar = await Registrar.start({ asap: '127.0.0.1:0', enrp: '127.0.0.1:0', ...as('registrar') });
  onTestFinished(() => registrar.stop());
  const registrars = [registrar.asapAddress];
  const settings = { registrars, signals: false, ...as('server'), ...options };
  const server = await serve('carts', Cart, { ...settings, methods: ['nextKey', 'look'] });
  onTestFinished(() => server.abort());
  const carts = connect<typeof Cart>('carts', { registrars, ...as('client') });
  onTestFinished(() => carts.close());
  return carts;
}

describe('a token of 1cb8fd47', () => {
  const { rich } = tokens['1cb8fd47'];

  test('has all its values, and its shared objects', async () => {
    const carts = await cartPool({ key: stateKey });
    const { state } = await carts.session({ from: rich.token }).look();
    const home = { city: 'Tromsø 🏠' };
    expect(state).toStrictEqual({
      at: new Date('2024-02-29T12:00:00.123Z'),
      prices: new Map([[{ sku: 1 }, new Set([2n ** 70n, -1n])]]),
      bytes: [Buffer.from([0, 255]), Uint8Array.of(1, 2), Uint8Array.of(3).buffer],
      numbers: [NaN, Infinity, -Infinity, 0.1],
      gaps: { missing: undefined, list: [undefined, null] },
      addresses: { billing: home, shipping: home },
      home,
    });
    const { billing, shipping } = state['addresses'] as Record<string, unknown>;
    expect(billing).toBe(shipping);
    expect(billing).toBe(state['home']);
  });

  test('gives a request that is retried after the upgrade its idempotency key', async () => {
    const carts = await cartPool({ key: stateKey });
    expect(await carts.session({ from: rich.token }).nextKey()).toBe(rich.nextKey);
  });
});

test.each(['compatibility 0.1', 'compatibility 0.2'] as const)(
  'a token that 61c7fb14 wrote with %s has its state and its next idempotency key',
  async (name) => {
    const { token: from, nextKey } = tokens['61c7fb14'][name];
    const carts = await cartPool({ key: stateKey });
    expect((await carts.session({ from }).look()).state).toEqual(plain);
    expect(await carts.session({ from }).nextKey()).toBe(nextKey);
  },
);

describe.each(['1cb8fd47', '61c7fb14'] as const)('a token that %s made without a key', (release) => {
  const { token: from, savedAtMs, nextKey } = tokens[release].keyless;

  test("opens with 'none' in the key list, and keeps its next idempotency key", async () => {
    const carts = await cartPool({ key: `${stateKey},none` });
    expect((await carts.session({ from }).look()).state).toEqual(plain);
    expect(await carts.session({ from }).nextKey()).toBe(nextKey);
  });

  test("is rejected without 'none'", async () => {
    const carts = await cartPool({ key: stateKey });
    await expect(carts.session({ from }).look()).rejects.toMatchObject({ code: 'state-refused' });
  });

  test('has its age', async () => {
    const carts = await cartPool({ key: `${stateKey},none` });
    const hourMs = 3_600_000;
    vi.useFakeTimers({ toFake: ['Date'], now: savedAtMs + 2 * hourMs });
    onTestFinished(() => void vi.useRealTimers());
    await expect(carts.session({ from, maxAgeMs: 3 * hourMs }).look()).resolves.toBeDefined();
    await expect(carts.session({ from, maxAgeMs: hourMs }).look()).rejects.toMatchObject({
      code: 'token-expired',
    });
  });
});

test.each([
  ['encrypted', 3],
  ['signed', 'größe 3'],
] as const)('a token of 61c7fb14 resumes a session with commits: %s', async (form, position) => {
  const from = (readFixture('61c7fb14', 'commit-tokens.json') as Record<typeof form, string>)[form];
  const registrar = await Registrar.start({ asap: '127.0.0.1:0', enrp: '127.0.0.1:0', log: silent });
  onTestFinished(() => registrar.stop());
  const network = { registrars: [registrar.asapAddress], log: silent };
  const keys = new Map([[7, new Uint8Array(32).fill(7)]]);
  const server = await PoolElement.register({
    ...network,
    pool: 'letters',
    commits: true,
    resumable: true,
    cookies: { keys, sealingKeyId: 7 },
    async serve(served: ServedSession) {
      for await (const message of served) await served.commit(message, { reply: served.state });
    },
  });
  onTestFinished(() => server.abort());
  const user = new PoolUser(network);
  onTestFinished(() => user.close());

  const session = await user.openSession('letters', { commits: true, from, source: false });
  expect([session.position, (await session.request('?')).text()]).toEqual([position, 'abc']);
});

describe('a key folder', () => {
  async function expectToWork(
    release: keyof typeof tokens,
    folderOf: (identity: string) => string,
  ): Promise<void> {
    const carts = await cartPool({}, folderOf);
    const cart = carts.session({ from: tokens[release].credential.token });
    expect(await cart.look()).toEqual({ state: plain, identity: 'client' });
  }

  async function keys(folder: string, ...options: readonly string[]): Promise<unknown> {
    const { code, stdout, stderr } = await runHere(['keys', folder, '--json', ...options]);
    expect(code, stderr).toBe(0);
    return JSON.parse(stdout);
  }

  const copyOf = (release: Release, name: string) => {
    const folder = join(project(current, `${release}/files`), name);
    const read = (path: string): string => readFileSync(join(folder, path), 'utf8');
    return { folder, texts: unpack(folder), read, folderOf: (identity: string) => join(folder, identity) };
  };

  test.each([
    ['1cb8fd47', 'keys'],
    ['1cb8fd47', 'keys-in-rotation'],
    ['61c7fb14', 'keys'],
    ['9547608f', 'keys'],
  ] as const)('of %s secures a pool, and keeps its files: %s', async (release, name) => {
    const { folder, texts, read, folderOf } = copyOf(release, name);
    await expectToWork(release, folderOf);
    await keys(folder);
    const { 'authority.json': authority = '', ...others } = texts;
    for (const [path, text] of Object.entries(others)) expect(read(path), path).toBe(text);
    expect(JSON.parse(read('authority.json'))).toMatchObject(JSON.parse(authority) as object);
  });

  test('of 1cb8fd47 goes on with the rotations that it has begun', async () => {
    const [before, after] = [copyOf('1cb8fd47', 'keys-in-rotation'), copyOf('1cb8fd47', 'keys-in-rotation')];
    const steps = { authority: 2, 'state-key': 2 };
    expect(await keys(after.folder, '--rotate', 'authority')).toMatchObject({ steps });
    await expectToWork('1cb8fd47', (identity) => (identity === 'server' ? after : before).folderOf(identity));

    await keys(after.folder, '--rotate', 'authority');
    await keys(after.folder, '--rotate', 'state-key');
    const [, newAuthority] = before.read('client/ca.crt').split(/(?=-----BEGIN)/);
    const [newStateKey] = before.read('server/state.key').split(',');
    expect([after.read('client/ca.crt'), after.read('server/state.key').trim()]).toEqual([
      newAuthority,
      newStateKey,
    ]);
  });
});

test('an access file of 1cb8fd47 allows the same', () => {
  const rules = readAccessFile(join(import.meta.dirname, '1cb8fd47/files/access.txt'));
  const pools = ['orders', 'orders2', 'gift #1', 'carts-eu', 'carts', 'größe', 'ours'];
  const allowed = rules.identities.flatMap((identity) => [
    ...(['registrar', 'operate'] as const)
      .filter((role) => rules.allows(identity, role))
      .map((role) => [identity, role]),
    ...(['serve', 'use'] as const)
      .filter((role) => rules.allows(identity, role))
      .map((role) => [
        identity,
        role,
        ...pools.filter((pool) => rules.allows(identity, role, poolHandle(pool))),
      ]),
  ]);
  expect(allowed).toEqual([
    ['main', 'registrar'],
    ['shop', 'serve', 'orders', 'gift #1', 'carts-eu'],
    ['shop', 'use', 'größe'],
    ['spiffe://example.org/web', 'use', ...pools],
    ['admin', 'operate'],
  ]);
});

test.each([
  ['URI:spiffe://example.org/ns/shop/sa/web', ['use']],
  ['URI:spiffe://example.org/ns/a/b/sa/web', []],
  ['DNS:Pod-1.orders.shop.svc', ['serve']],
  ['DNS:a.b.orders.shop.svc', []],
  ['admin-ann', ['operate']],
])('an access file with the wildcards of 9547608f gives %s the roles %j', (name, roles) => {
  const rules = readAccessFile(join(import.meta.dirname, '9547608f/files/access.txt'));
  const peer = name.includes(':') ? { identity: 'pod', names: [name] } : name;
  const allowed = [
    ...(['registrar', 'operate'] as const).filter((role) => rules.allows(peer, role)),
    ...(['serve', 'use'] as const).filter((role) => rules.allows(peer, role, poolHandle('orders'))),
  ];
  expect(allowed).toEqual(roles);
});
