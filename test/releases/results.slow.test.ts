// This tree packs results, and releases do not. Each client gets from this tree's server what it gets from its own.
import { pathToFileURL } from 'node:url';
import { builtRelease, releases } from '@rserpool/testkit/releases';
import * as today from 'rserpool';
import { describe, expect, onTestFinished, test } from 'vitest';
import { versions } from './versions.ts';

type Library = typeof today;

/** The first release has no calls. */
const withCalls = releases.slice(1);
const libraries = new Map<string, Library>();
for (const release of withCalls)
  libraries.set(
    release,
    (await import(pathToFileURL((await builtRelease(release)).library).href)) as Library,
  );

const products = (count: number) =>
  Array.from({ length: count }, (_, id) => ({
    id,
    name: `Café ${id}`,
    price: id / 4,
    tags: ['new'],
    note: null,
  }));
const rows = () => products(50).map((product) => ({ ...product, at: new Date(product.id), gone: undefined }));

const shop = {
  products: () => products(50),
  rows,
  withGetter() {
    let reads = 0;
    return {
      items: products(50),
      get reads() {
        return ++reads;
      },
    };
  },
  tooLarge: () => products(20_000),
};

async function connected(client: Library, server: Library) {
  const common = { log: today.silent, transport: 'tcp' } as const;
  const registrar = await today.Registrar.start({ asap: '127.0.0.1:0', enrp: '127.0.0.1:0', ...common });
  const network = { registrars: [registrar.asapAddress], ...common };
  const served = await server.serve('shop', shop, network);
  const pool = client.connect<typeof shop>('shop', { ...network, timeoutMs: 60_000 });
  onTestFinished(async () => {
    await pool.close();
    await served.abort();
    await registrar.stop();
  });
  return pool;
}

async function outcomesOf(client: Library, server: Library) {
  const pool = await connected(client, server);
  const { code, message } = await pool.tooLarge().then(
    () => expect.unreachable(),
    (error: unknown) => error as today.CallError,
  );
  return { rows: await pool.rows(), withGetter: await pool.withGetter(), code, message };
}

describe.each(withCalls)('with release %s', (release) => {
  const old = libraries.get(release) ?? expect.unreachable();

  test.each([
    ['client', old, today],
    ['server', today, old],
  ])('as the %s, a list arrives whole', async (_, client, server) => {
    const pool = await connected(client, server);
    expect(await pool.products()).toStrictEqual(products(50));
    if (versions[release].compatibility !== '0.1') expect(await pool.rows()).toStrictEqual(rows());
  });
});

test('dates, getters and the size limit are as in 0.7.0, with its peers and without', async () => {
  const old = libraries.get('c7229710') ?? expect.unreachable();
  const expected = await outcomesOf(old, old);
  expect(expected).toMatchObject({ withGetter: { reads: 2 }, code: 'not-data' });
  expect(await outcomesOf(today, today)).toStrictEqual(expected);
  expect(await outcomesOf(old, today)).toStrictEqual(expected);
  expect(await outcomesOf(today, old)).toStrictEqual(expected);
});
