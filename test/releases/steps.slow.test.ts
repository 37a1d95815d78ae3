// Calls with steps, tokens and large states move between this tree and the last release.
import { until } from '@rserpool/testkit/until';
import { Registrar, silent } from 'rserpool/rpc';
import type { Call, Methods, ServeOptions, Step } from 'rserpool/rpc';
import { describe, expect, onTestFinished, test } from 'vitest';
import { rpcLibraries } from './libraries.ts';
import type { RpcVersion } from './libraries.ts';

type Bank = (step: Step) => unknown;
type Options = Partial<ServeOptions<object, unknown>>;

/** Each quote is higher than the last, so a result shows whether that step has run again. */
function cartOf(quote: () => number, bank: Bank) {
  return class Cart {
    note = '';

    write(length: number): number {
      return (this.note += 'x'.repeat(length)).length;
    }

    async pay(_: undefined, call: Call): Promise<string> {
      const price = await call.step('quote', quote);
      await call.step('charge', bank);
      return `paid ${price}`;
    }

    async *deliver(_: undefined, call: Call): AsyncGenerator<string> {
      const price = await call.step('quote', quote);
      yield 'paid ';
      await call.step('charge', bank);
      yield String(price);
    }
  };
}

type Cart = ReturnType<typeof cartOf>;
type Method = 'pay' | 'deliver';

async function buy(cart: Methods<InstanceType<Cart>>, method: Method, options = {}): Promise<string> {
  if (method === 'pay') return cart.pay(undefined, options);
  let text = '';
  for await (const item of cart.deliver(undefined, options)) text += item;
  return text;
}

async function startShop(kind = 'class') {
  const registrar = await Registrar.start({ asap: '127.0.0.1:0', enrp: '127.0.0.1:0', log: silent });
  onTestFinished(() => registrar.stop());
  const network = { registrars: [registrar.asapAddress], log: silent, timeoutMs: 60_000 };
  let price = 0;
  const keys: string[] = [];
  /** The first charge gets no answer. */
  const bank = ({ key }: Step | Call) => (keys.push(key) === 1 ? new Promise(() => undefined) : undefined);
  const serve = async (version: RpcVersion, pool: string, handlers: object, options: Options) => {
    const settings = { ...network, key: '5e'.repeat(32), methods: [], ...options };
    const server = await rpcLibraries[version].serve<object>(pool, handlers, settings);
    onTestFinished(() => server.abort());
    return server;
  };
  const serveCarts = (version: RpcVersion, charge: Bank = bank, options: Options = {}) => {
    const Cart = cartOf(() => ++price, charge);
    const methods = ['write', 'pay', 'deliver'];
    return serve(version, 'carts', kind === 'class' ? Cart : new Cart(), { methods, ...options });
  };
  const connect = <H extends object = Cart>(version: RpcVersion, pool = 'carts') => {
    const client = rpcLibraries[version].connect<H>(pool, network);
    onTestFinished(() => client.close());
    return client;
  };
  const open = (version: RpcVersion) =>
    kind === 'class' ? connect(version).session() : connect<InstanceType<Cart>>(version);
  return { keys, bank, serve, serveCarts, connect, open };
}

const shapes = ['class', 'object'].flatMap((kind) =>
  (['pay', 'deliver'] as const).map((method) => [kind, method] as const),
);
const mixes = (['today', '1.0.0'] as const).flatMap(
  (client): Record<'client' | 'first' | 'second', RpcVersion>[] => [
    { client, first: '1.0.0', second: 'today' },
    { client, first: 'today', second: '1.0.0' },
  ],
);

describe.each(mixes)('a client of $client, from a server of $first to one of $second', (mix) => {
  const { client, first, second } = mix;

  test.each(shapes)('repeats only the interrupted step, with its key: %s, %s', async (kind, method) => {
    const { keys, serveCarts, open } = await startShop(kind);
    const server = await serveCarts(first);
    const ordered = buy(open(client), method, kind === 'class' ? {} : { key: 'order' });
    await until(() => keys.length > 0);
    await serveCarts(second);
    await server.abort();
    expect([await ordered, keys]).toEqual(['paid 1', [keys[0], keys[0]]]);
  });

  test('continues the token of an unfinished call', async () => {
    const { keys, serveCarts, connect } = await startShop();
    const server = await serveCarts(first, ({ key }) => {
      keys.push(key);
      throw new Error('the bank is away');
    });
    const cart = connect(first).session();
    await expect(cart.pay()).rejects.toMatchObject({ code: 'unfinished' });
    const from = await cart.save();
    await serveCarts(second);
    await server.abort();
    expect([await connect(client).session({ from }).pay(), keys]).toEqual(['paid 1', [keys[0], keys[0]]]);
  });

  test("keeps the key of a step's call to another pool", async () => {
    const { keys, bank, serve, serveCarts, connect } = await startShop();
    const handlers = { charge: (_cents: number, call: Call) => bank(call) };
    const server = await serve(first, 'payments', handlers, { methods: ['charge'] });
    const payments = connect<typeof handlers>(client, 'payments');
    await serveCarts(client, (parent) => payments.charge(100, { parent }));
    const paid = connect(client).session().pay();
    await until(() => keys.length > 0);
    await serve(second, 'payments', handlers, { methods: ['charge'] });
    await server.abort();
    expect([await paid, keys]).toEqual(['paid 1', [keys[0], keys[0]]]);
  });

  test('gives a fresh token keys of its own', async () => {
    const { keys, serveCarts, connect } = await startShop();
    const server = await serveCarts(first);
    const cart = connect(client).session();
    await cart.write(1);
    const [plain, fresh] = [await cart.save(), await cart.save({ fresh: true })];
    await serveCarts(second, ({ key }) => keys.push(key));
    await server.abort();
    for (const from of [plain, fresh, fresh]) await connect(client).session({ from }).pay();
    expect(keys.map((key) => keys.indexOf(key))).toEqual([0, 1, 1]);
  });

  test('keeps a large state', async () => {
    const { bank, serveCarts, connect } = await startShop();
    const large = { maxStateBytes: 500_000 };
    const server = await serveCarts(first, bank, large);
    const cart = connect(client).session();
    await cart.write(200_000);
    await serveCarts(second, bank, large);
    await server.abort();
    expect(await cart.write(1)).toBe(200_001);
  });
});

test("a step's call has the same key through a client of 1.0.0 in the same process", async () => {
  const { serve, connect } = await startShop();
  const payments = { charge: (_: { to: string; cents: number }, call: Call) => call.key };
  await serve('today', 'payments', payments, { methods: ['charge'] });
  let through: RpcVersion = 'today';
  const orders = {
    pay: (_: undefined, call: Call) =>
      call.step('charge', (parent) =>
        connect<typeof payments>(through, 'payments').charge({ to: 'shop', cents: 1 }, { parent }),
      ),
  };
  await serve('today', 'orders', orders, { methods: ['pay'] });
  const client = connect<typeof orders>('today', 'orders');
  const key = await client.pay(undefined, { key: 'order' });
  through = '1.0.0';
  expect(await client.pay(undefined, { key: 'order' })).toBe(key);
});
