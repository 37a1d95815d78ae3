import { mkdtempSync, rmSync, writeFileSync } from 'node:fs';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { afterEach, expect, onTestFinished, test, vi } from 'vitest';
import { Registrar } from '@rserpool/pool';
import { handler } from '../../src/handler.ts';
import { connect, serve, silent } from '../../src/index.ts';
import type { Log } from '../../src/index.ts';

afterEach(() => vi.unstubAllEnvs());

/** A cart with two apples, saved by a server of the pool 'carts' that had no state key. */
const keylessToken =
  's1.xQECAAsr1hVqzgvrAB2NBYHgAAAAAAGi5PuybfsgeCJQA1mqgCJV0sYjxEw7_hOeoeKJJIGlu-97aCh1v3_TYh2zGYZjo0n9vjB6ki-_QF6BA9nAd_OjID3jtokvxGyjXeiwRIYScvKkP9VXEw';
const key = '5a'.repeat(32);

class Cart {
  apples = 0;

  add(count: number): number {
    return (this.apples += count);
  }
}
const options = { methods: ['add'], log: silent };

async function resume(from: string, keys: string) {
  const registrar = await Registrar.start({ asap: '127.0.0.1:0', enrp: '127.0.0.1:0', log: silent });
  const registrars = [registrar.asapAddress];
  const server = await serve('carts', Cart, { ...options, registrars, key: keys });
  const client = connect<typeof Cart>('carts', { registrars, log: silent });
  onTestFinished(async () => {
    await client.close();
    await server.abort();
    await registrar.stop();
  });
  return client.session({ from });
}

test("'none' opens a token that was sealed without a key, and the first key seals it again", async () => {
  const cart = await resume(keylessToken, `${key},none`);
  expect(await cart.add(3)).toBe(5);
  const later = await resume(await cart.save(), key);
  expect(await later.add(3)).toBe(8);
});

test("without 'none', a token that was sealed without a key is rejected", async () => {
  const cart = await resume(keylessToken, key);
  await expect(cart.add(3)).rejects.toMatchObject({ code: 'state-refused' });
});

test.each(['none', `none,${key}`, ' "none" '])("'none' cannot be the first key (%#)", async (keys) => {
  const text = "'none' cannot be the first or only key";
  await expect(serve('carts', Cart, { ...options, key: keys })).rejects.toThrow(text);
  expect(() => handler(Cart, { ...options, pool: 'carts', key: keys })).toThrow(text);
});

test.each([
  [`${key},none`, ['keyless tokens accepted']],
  [key, []],
])("there is a warning while the list has 'none' (%#)", (keys, expected) => {
  const warnings: string[] = [];
  const log: Log = (level, event) => {
    if (level === 'warn') warnings.push(event);
  };
  vi.stubEnv('RSERPOOL_KEY', keys);
  handler(Cart, { ...options, pool: 'carts', log });
  expect(warnings).toEqual(expected);
});

test("a credential's key file cannot list 'none'", async () => {
  const credential = mkdtempSync(join(tmpdir(), 'credential-'));
  onTestFinished(() => rmSync(credential, { recursive: true }));
  writeFileSync(join(credential, 'state.key'), `${key},none\n`);
  await expect(serve('carts', Cart, { ...options, credential })).rejects.toThrow(
    "a key file cannot list 'none'; set RSERPOOL_KEY to 'KEY,none' instead",
  );
});
