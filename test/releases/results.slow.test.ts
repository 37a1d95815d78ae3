// Lists travel as packed results. A client gets the same from a server of the last release as from one of this tree.
import { Registrar, silent } from 'rserpool/rpc';
import type { CallError } from 'rserpool/rpc';
import { expect, onTestFinished, test } from 'vitest';
import { rpcLibraries } from './libraries.ts';
import type { RpcVersion } from './libraries.ts';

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
  withGetter: () => ({
    items: products(50),
    get count() {
      return this.items.length;
    },
  }),
  tooLarge: () => products(20_000),
};

async function connected(client: RpcVersion, server: RpcVersion) {
  const common = { log: silent, transport: 'tcp' } as const;
  const registrar = await Registrar.start({ asap: '127.0.0.1:0', enrp: '127.0.0.1:0', ...common });
  const network = { registrars: [registrar.asapAddress], ...common };
  const served = await rpcLibraries[server].serve('shop', shop, { ...network, methods: Object.keys(shop) });
  const pool = rpcLibraries[client].connect<typeof shop>('shop', { ...network, timeoutMs: 60_000 });
  onTestFinished(async () => {
    await pool.close();
    await served.abort();
    await registrar.stop();
  });
  return pool;
}

async function outcomesOf(client: RpcVersion, server: RpcVersion) {
  const pool = await connected(client, server);
  const { code, message } = await pool.tooLarge().then(
    () => expect.unreachable(),
    (error: unknown) => error as CallError,
  );
  return {
    products: await pool.products(),
    rows: await pool.rows(),
    withGetter: await pool.withGetter(),
    code,
    message,
  };
}

test('lists, dates, getters and the size limit are as in 1.0.0', async () => {
  const old = '1.0.0';
  const expected = await outcomesOf(old, old);
  expect(expected).toMatchObject({
    products: products(50),
    rows: rows(),
    withGetter: { count: 50 },
    code: 'not-data',
  });
  expect(await outcomesOf('today', 'today')).toStrictEqual(expected);
  expect(await outcomesOf(old, 'today')).toStrictEqual(expected);
  expect(await outcomesOf('today', old)).toStrictEqual(expected);
});
