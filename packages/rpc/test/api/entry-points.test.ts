// What the entry points have in common.
import { readFileSync } from 'node:fs';
import { expect, test } from 'vitest';
import * as root from '@rserpool/pool';
import { connect as connectPage } from '../../src/browser.ts';
import { handler } from '../../src/handler.ts';
import * as rpc from '../../src/index.ts';
import { testPool } from '../sctp-test-pool.ts';

const greeter = { hello: () => 'Hello' };
const methods = ['hello'];

const entries: Record<string, (options: object) => unknown> = {
  serve: (options) => rpc.serve('Pool', greeter, { methods, ...options }),
  connect: (options) => rpc.connect('Pool', options),
  handler: (options) => handler(greeter, { pool: 'Pool', methods, ...options }),
  testPool: (options) => testPool(greeter, { methods, ...options }),
  "testPool's client": (client) => testPool(greeter, { methods, client }),
  "the browser's connect": (options) => connectPage('http://localhost/api', options),
};

test.each(Object.entries(entries))('%s rejects an unknown option, also if it is false', async (_, start) => {
  const started = Promise.resolve({ unwind: false }).then(start);
  await expect(started).rejects.toMatchObject({ code: 'invalid-argument' });
  await expect(started).rejects.toThrow('unwind');
});

test('the root export shares only Registrar and silent with rserpool/rpc', () => {
  expect(
    Object.keys(rpc)
      .filter((name) => name in root)
      .sort(),
  ).toEqual(['Registrar', 'silent']);
});

test('the other entry points of RPC are below rserpool/rpc', () => {
  const manifest = readFileSync(new URL('../../../../package.json', import.meta.url), 'utf8');
  const entryPoints = Object.keys((JSON.parse(manifest) as { exports: object }).exports);
  expect(entryPoints.filter((name) => /(browser|handler|testing)$/.test(name)).sort()).toEqual([
    './rpc/browser',
    './rpc/handler',
    './rpc/testing',
  ]);
});
