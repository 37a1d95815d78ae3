// Releases without steps meet them, and what came with them. They may refuse, but must never run a call with steps again.
import { pathToFileURL } from 'node:url';
import { builtRelease } from '@rserpool/testkit/releases';
import { until } from '@rserpool/testkit/until';
import * as today from 'rserpool';
import type { Call, ServeOptions, Step } from 'rserpool';
import { describe, expect, onTestFinished, test } from 'vitest';
import { versions } from './versions.ts';

type Library = typeof today;
type Bank = (step: Step | Call) => unknown;

const olds = await Promise.all(
  (['6cb51ea1', '1cb8fd47', '2e7a7749'] as const).map(async (release) => ({
    version: versions[release].version,
    hasTokens: release !== '6cb51ea1',
    old: (await import(pathToFileURL((await builtRelease(release)).library).href)) as Library,
  })),
);

/** At a release it charges without a step, as its earlier version would. So a second run there would go through. */
function cartOf(library: Library, bank: Bank) {
  const charge = (call: Call): unknown => (library === today ? call.step('charge', bank) : bank(call));
  return class Cart {
    note = '';

    write(length: number): number {
      return (this.note += 'x'.repeat(length)).length;
    }

    async pay(_: undefined, call: Call): Promise<string> {
      await charge(call);
      return 'paid';
    }

    async *deliver(_: undefined, call: Call): AsyncGenerator<string> {
      await charge(call);
      yield 'paid';
    }
  };
}

type Cart = ReturnType<typeof cartOf>;
type Method = 'pay' | 'deliver';

async function buy(cart: today.Methods<InstanceType<Cart>>, method: Method, options = {}): Promise<string> {
  if (method === 'pay') return cart.pay(undefined, options);
  let text = '';
  for await (const item of cart.deliver(undefined, options)) text += item;
  return text;
}

async function startShop(kind = 'class') {
  const registrar = await today.Registrar.start({
    asap: '127.0.0.1:0',
    enrp: '127.0.0.1:0',
    log: today.silent,
  });
  onTestFinished(() => registrar.stop());
  const network = { registrars: [registrar.asapAddress], log: today.silent, timeoutMs: 60_000 };
  const keys: string[] = [];
  /** The first charge gets no answer. */
  const bank: Bank = ({ key }) => (keys.push(key) === 1 ? new Promise(() => undefined) : undefined);
  const serve = async (library: Library, pool: string, handlers: object, options: ServeOptions = {}) => {
    const server = await library.serve<object>(pool, handlers, {
      ...network,
      key: '5e'.repeat(32),
      ...options,
    });
    onTestFinished(() => server.abort());
    return server;
  };
  const serveCarts = (library: Library, options: ServeOptions = {}, charge = bank) => {
    const Cart = cartOf(library, charge);
    const strict = library === today && { strict: true, methods: ['write', 'pay', 'deliver'] };
    return serve(library, 'carts', kind === 'class' ? Cart : new Cart(), { ...strict, ...options });
  };
  const connect = <H extends object = Cart>(library: Library, pool = 'carts') => {
    const client = library.connect<H>(pool, network);
    onTestFinished(() => client.close());
    return client;
  };
  const open = (library: Library) =>
    kind === 'class' ? connect(library).session() : connect<InstanceType<Cart>>(library);
  return { keys, bank, serve, serveCarts, connect, open };
}

/** The result, or the error with its code. */
async function outcomeOf(run: () => Promise<unknown>): Promise<string> {
  try {
    return String(await run());
  } catch (error) {
    return `${(error as today.CallError).code}: ${(error as Error).message}`;
  }
}

const shapes = ['class', 'object'].flatMap((kind) =>
  (['pay', 'deliver'] as const).map((method) => [kind, method] as const),
);
const large = { maxStateBytes: 500_000 };

describe.each(olds)('steps: $version', ({ old, hasTokens }) => {
  test.each(shapes)('as a client is refused before the first step: %s, %s', async (kind, method) => {
    const { keys, serveCarts, open } = await startShop(kind);
    await serveCarts(today);
    const cart = open(old);
    expect(await outcomeOf(() => buy(cart, method))).toMatch(
      /^failed: .*steps need rserpool 0\.4 at the client/,
    );
    expect([keys, await cart.write(1)]).toEqual([[], 1]);
  });

  test.each(shapes)('as the next server does not run the call: %s, %s', async (kind, method) => {
    const { keys, serveCarts, open } = await startShop(kind);
    const first = await serveCarts(today);
    const cart = open(today);
    const order = () => outcomeOf(() => buy(cart, method, kind === 'class' ? {} : { key: 'order' }));
    const ordered = order();
    await until(() => keys.length > 0);
    const next = await serveCarts(old);
    await first.abort();
    expect(await ordered).toMatch(/^old-server/);
    expect(await order(), 'a retry').toMatch(/^old-server/);
    expect(keys).toHaveLength(1);

    await serveCarts(today);
    await next.abort();
    expect([await order(), new Set(keys).size]).toEqual(['paid', 1]);
  });

  test.each(shapes)('as the last server may have paid, so no step follows: %s, %s', async (kind, method) => {
    const { keys, serveCarts, open } = await startShop(kind);
    const first = await serveCarts(old);
    const ordered = outcomeOf(() => buy(open(today), method));
    await until(() => keys.length > 0);
    await serveCarts(today);
    await first.abort();
    expect(await ordered).toMatch(/^perhaps-done/);
    expect(keys).toHaveLength(1);
  });

  test('does not continue the token of an unfinished call', async () => {
    const { keys, serveCarts, connect } = await startShop();
    const first = await serveCarts(today, {}, () => Promise.reject(new Error('the bank is away')));
    const cart = connect(today).session();
    expect(await outcomeOf(() => cart.pay())).toMatch(/^unfinished/);
    const from = await cart.save();
    await serveCarts(old);
    await first.abort();
    expect(await outcomeOf(() => connect(today).session({ from }).pay())).toMatch(/^old-server/);
    if (hasTokens)
      expect(await outcomeOf(() => connect(old).session({ from }).pay())).toMatch(/^state-refused/);
    expect(keys).toEqual([]);
  });
});

describe.each(olds)('inner calls of steps: $version', ({ old }) => {
  test('as the inner pool gets no call whose key it would make from the input', async () => {
    const { keys, serve, serveCarts, connect } = await startShop();
    const handlers = { charge: (_cents: number, { key }: Call) => keys.push(key) };
    await serve(old, 'payments', handlers);
    const payments = connect<typeof handlers>(today, 'payments');
    await serveCarts(today, {}, (parent) => payments.charge(100, { parent }));
    expect(await outcomeOf(() => connect(today).session().pay())).toMatch(
      /^unfinished: .*the servers run rserpool 0\./,
    );
    expect(keys).toEqual([]);
  });

  test('as the next server of the inner pool does not charge again', async () => {
    const { keys, bank, serve, serveCarts, connect } = await startShop();
    const handlers = { charge: (_cents: number, call: Call) => bank(call) };
    const first = await serve(today, 'payments', handlers);
    const payments = connect<typeof handlers>(today, 'payments');
    await serveCarts(today, {}, (parent) => payments.charge(100, { parent }));
    const paid = outcomeOf(() => connect(today).session().pay());
    await until(() => keys.length > 0);
    await serve(old, 'payments', handlers);
    await first.abort();
    expect(await paid).toMatch(/^unfinished: .*the servers run rserpool 0\./);
    expect(keys).toHaveLength(1);
  });

  test("as the client of the inner pool takes no step for 'parent'", async () => {
    const { keys, serve, serveCarts, connect } = await startShop();
    const handlers = { charge: (_cents: number, { key }: Call) => keys.push(key) };
    await serve(today, 'payments', handlers);
    const payments = connect<typeof handlers>(old, 'payments');
    await serveCarts(today, {}, (parent) => payments.charge(100, { parent }));
    expect(await outcomeOf(() => connect(today).session().pay())).toMatch(/^unfinished: .*parent/);
    expect(keys).toEqual([]);
  });
});

describe.each(olds)('fresh tokens: $version', ({ version, old, hasTokens }) => {
  // 0.2.0 has no histories, so each of its tokens is fresh.
  if (version === '0.2.0')
    test('as a server gives a fresh token keys of its own', async () => {
      const { keys, serveCarts, connect } = await startShop();
      await serveCarts(old, {}, ({ key }) => keys.push(key));
      const cart = connect(today).session();
      const [plain, fresh] = [await cart.save(), await cart.save({ fresh: true })];
      for (const from of [plain, fresh, fresh]) await connect(today).session({ from }).pay();
      expect(keys.map((key) => keys.indexOf(key))).toEqual([0, 1, 1]);
    });
  else
    test('as a server does not pass an ordinary token off as a fresh one', async () => {
      const { serveCarts, connect } = await startShop();
      await serveCarts(old);
      const cart = connect(today).session();
      await cart.write(1);
      expect(await outcomeOf(() => cart.save({ fresh: true }))).toMatch(/^old-server/);
      expect(await cart.write(1)).toBe(2);
    });

  if (hasTokens)
    test('continues a fresh token, with keys of its own', async () => {
      const { keys, serveCarts, connect } = await startShop();
      const first = await serveCarts(today);
      const cart = connect(today).session();
      await cart.write(1);
      const [plain, fresh] = [await cart.save(), await cart.save({ fresh: true })];
      await serveCarts(old, {}, ({ key }) => keys.push(key));
      await first.abort();
      for (const from of [plain, fresh, fresh]) await connect(old).session({ from }).pay();
      expect(keys.map((key) => keys.indexOf(key))).toEqual([0, 1, 1]);
    });

  // A limit that no server can lift: the option never leaves such a client, which only warns of it.
  if (hasTokens)
    test("as a client ignores 'fresh', so its token repeats the keys", async () => {
      const { keys, serveCarts, connect } = await startShop();
      await serveCarts(today, {}, ({ key }) => keys.push(key));
      const cart = connect(old).session();
      for (const from of [await cart.save(), await old.saveSession(cart, { fresh: true })])
        await connect(today).session({ from }).pay();
      expect(keys.map((key) => keys.indexOf(key))).toEqual([0, 0]);
    });
});

describe.each(olds)('large states: $version', ({ old, hasTokens }) => {
  test('as a client keeps the default of maxStateBytes, and its state', async () => {
    const { serveCarts, connect } = await startShop();
    await serveCarts(today, large);
    const cart = connect(old).session();
    await cart.write(1);
    expect(await outcomeOf(() => cart.write(200_000))).toMatch(/^state-too-large/);
    expect(await cart.write(1)).toBe(2);
  });

  test('as the next server refuses a large state, which is not lost', async () => {
    const { serveCarts, connect } = await startShop();
    const first = await serveCarts(today, large);
    const cart = connect(today).session();
    await cart.write(200_000);
    const from = await cart.save();
    if (hasTokens)
      expect(await outcomeOf(() => connect(old).session({ from }).write(1))).toMatch(/^state-refused/);
    const next = await serveCarts(old);
    await first.abort();
    expect(await outcomeOf(() => cart.write(1))).toMatch(/^(old-server|state-too-large)/);
    await serveCarts(today, large);
    await next.abort();
    expect(await cart.write(1)).toBe(200_001);
  });
});

test.each(['upgrade', 'rollback'])(
  'an unfinished call survives the %s between 0.4.0 and today',
  async (way) => {
    const old = (await import(pathToFileURL((await builtRelease('795df2c9')).library).href)) as Library;
    const [first, second] = way === 'upgrade' ? [old, today] : [today, old];
    const { serve, connect } = await startShop();
    const keys: string[] = [];
    const orderOf = (library: Library) => {
      class NoCoupon extends library.CallError {}
      const coupon = ({ key }: Step) => (keys.push(key), Promise.reject(new NoCoupon('no-coupon', '')));
      const charge = ({ key }: Step) =>
        keys.push(key) === 2 ? Promise.reject(new Error('status 503')) : 'paid';
      return class Order {
        async pay(_: undefined, call: Call): Promise<string[]> {
          const code = await call.step('coupon', coupon).catch((error: unknown) => (error as NoCoupon).code);
          return [code, await call.step('charge', charge, { timeoutMs: 60_000, keyTtlMs: 600_000 })];
        }
      };
    };
    const server = await serve(first, 'carts', orderOf(first));
    const order = connect<ReturnType<typeof orderOf>>(old).session();
    await expect(order.pay()).rejects.toMatchObject({ code: 'unfinished' });
    await serve(second, 'carts', orderOf(second));
    await server.abort();
    expect([await order.pay(), keys.length, new Set(keys).size]).toEqual([['no-coupon', 'paid'], 3, 2]);
  },
);
