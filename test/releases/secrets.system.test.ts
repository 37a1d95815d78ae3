// Tokens, key folders and an access file of 1cb8fd47. Its make-files.mjs says how they were made.
import { readFileSync } from 'node:fs';
import { join } from 'node:path';
import { fileURLToPath } from 'node:url';
import { poolHandle } from '@rserpool/wire';
import { connect, readAccessFile, Registrar, serve, silent } from 'rserpool';
import type { Call } from 'rserpool';
import { afterEach, describe, expect, onTestFinished, test, vi } from 'vitest';
import { runHere } from '../../packages/cli/test/run-here.ts';
import { cleanUp, current, project, unpack } from './project.ts';

afterEach(cleanUp);

const pathOf = (file: string): string => fileURLToPath(new URL(`1cb8fd47/files/${file}`, import.meta.url));
const tokens = JSON.parse(readFileSync(pathOf('tokens.json'), 'utf8')) as Record<
  'rich' | 'keyless' | 'credential',
  { token: string; savedAtMs: number; nextKey: string }
>;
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
  const server = await serve('carts', Cart, { registrars, signals: false, ...as('server'), ...options });
  onTestFinished(() => server.abort());
  const carts = connect<typeof Cart>('carts', { registrars, ...as('client') });
  onTestFinished(() => carts.close());
  return carts;
}

describe('a token of 1cb8fd47', () => {
  test('has all its values, and its shared objects', async () => {
    const carts = await cartPool({ key: '5e'.repeat(32) });
    const { state } = await carts.session({ from: tokens.rich.token }).look();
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
    const carts = await cartPool({ key: '5e'.repeat(32) });
    expect(await carts.session({ from: tokens.rich.token }).nextKey()).toBe(tokens.rich.nextKey);
  });

  test('opens without a key if it was made without one', async () => {
    const carts = await cartPool({});
    expect((await carts.session({ from: tokens.keyless.token }).look()).state).toEqual(plain);
  });

  test('has its age', async () => {
    const carts = await cartPool({});
    const { token: from, savedAtMs } = tokens.keyless;
    const hourMs = 3_600_000;
    vi.useFakeTimers({ toFake: ['Date'], now: savedAtMs + 2 * hourMs });
    onTestFinished(() => void vi.useRealTimers());
    await expect(carts.session({ from, maxAgeMs: 3 * hourMs }).look()).resolves.toBeDefined();
    await expect(carts.session({ from, maxAgeMs: hourMs }).look()).rejects.toMatchObject({
      code: 'token-expired',
    });
  });
});

describe('a key folder of 1cb8fd47', () => {
  async function expectToWork(folderOf: (identity: string) => string): Promise<void> {
    const carts = await cartPool({}, folderOf);
    const cart = carts.session({ from: tokens.credential.token });
    expect(await cart.look()).toEqual({ state: plain, identity: 'client' });
  }

  async function keys(folder: string, ...options: readonly string[]): Promise<unknown> {
    const { code, stdout, stderr } = await runHere(['keys', folder, '--json', ...options]);
    expect(code, stderr).toBe(0);
    return JSON.parse(stdout);
  }

  const copyOf = (name: string) => {
    const folder = join(project(current, '1cb8fd47/files'), name);
    const read = (path: string): string => readFileSync(join(folder, path), 'utf8');
    return { folder, texts: unpack(folder), read, folderOf: (identity: string) => join(folder, identity) };
  };

  test.each(['keys', 'keys-in-rotation'])('secures a pool, and keeps its files: %s', async (name) => {
    const { folder, texts, read, folderOf } = copyOf(name);
    await expectToWork(folderOf);
    await keys(folder);
    const { 'authority.json': authority = '', ...others } = texts;
    for (const [path, text] of Object.entries(others)) expect(read(path), path).toBe(text);
    expect(JSON.parse(read('authority.json'))).toMatchObject(JSON.parse(authority) as object);
  });

  test('goes on with the rotations that it has begun', async () => {
    const [before, after] = [copyOf('keys-in-rotation'), copyOf('keys-in-rotation')];
    const steps = { authority: 2, 'state-key': 2 };
    expect(await keys(after.folder, '--rotate', 'authority')).toMatchObject({ steps });
    await expectToWork((identity) => (identity === 'server' ? after : before).folderOf(identity));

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
  const rules = readAccessFile(pathOf('access.txt'));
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
