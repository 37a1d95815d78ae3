// What programs of 0.8.0 may still use, and 1.0 does not have, fails with its upgrade step.
import { readFileSync } from 'node:fs';
import { afterEach, describe, expect, test, vi } from 'vitest';
import * as root from '@rserpool/pool';
import { connect as connectPage } from '../../src/browser.ts';
import { handler } from '../../src/handler.ts';
import * as rpc from '../../src/index.ts';
import { testPool } from '../sctp-test-pool.ts';

const greeter = { hello: () => 'Hello' };
const methods = ['hello'];

const nodeEntries: Record<string, (options: object) => unknown> = {
  serve: (options) => rpc.serve('Pool', greeter, { methods, ...options }),
  connect: (options) => rpc.connect('Pool', options),
  handler: (options) => handler(greeter, { pool: 'Pool', methods, ...options }),
  testPool: (options) => testPool(greeter, { methods, ...options }),
  "testPool's client": (client) => testPool(greeter, { methods, client }),
};
const page = (options: object): unknown => connectPage('http://localhost/api', options);

async function expectRejection(start: () => unknown, ...texts: string[]): Promise<void> {
  const started = Promise.resolve().then(start);
  await expect(started).rejects.toMatchObject({ code: 'invalid-argument' });
  for (const text of texts) await expect(started).rejects.toThrow(text);
}

afterEach(() => void vi.unstubAllEnvs());

describe.each(Object.entries({ ...nodeEntries, "the browser's connect": page }))('%s', (_, start) => {
  test.each(['strict', 'unwind', 'strictHooks', 'moveAfterEachCall'])(
    'rejects %s, also if it is false',
    async (name) => {
      for (const value of [true, false])
        await expectRejection(
          () => start({ [name]: value }),
          `there is no option '${name}'`,
          'always behaves as if it were true',
        );
    },
  );

  test('rejects callerHeaders, and warns that keys change', async () => {
    await expectRejection(
      () => start({ callerHeaders: [] }),
      "there is no option 'callerHeaders'",
      "the option 'owner'",
      'changes their keys',
    );
  });
});

describe.each(Object.entries(nodeEntries))('%s', (_, start) => {
  const advice = 'Remove it while you still run 0.8.0, and when no retries are pending';

  test('rejects the option compatibility', async () => {
    await expectRejection(() => start({ compatibility: '0.2' }), 'compatibility: removed in 1.0', advice);
  });

  test('rejects RSERPOOL_COMPATIBILITY', async () => {
    vi.stubEnv('RSERPOOL_COMPATIBILITY', '0.2');
    await expectRejection(
      () => start({ environment: true }),
      'RSERPOOL_COMPATIBILITY: removed in 1.0',
      advice,
    );
  });
});

test("the browser's connect rejects the option compatibility", async () => {
  await expectRejection(
    () => page({ compatibility: '0.2' }),
    "there is no option 'compatibility'. Remove it",
  );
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
