// The pages, the gateway and the servers of 1.0.0, mixed with this tree's in every way. Each mix also opens what each other one has stored.
import { once } from 'node:events';
import { createServer } from 'node:http';
import { join } from 'node:path';
import { pathToFileURL } from 'node:url';
import { freePorts } from '@rserpool/testkit';
import { CliProcess, endAll } from '@rserpool/testkit/cli-process';
import { builtRelease, lastRelease } from '@rserpool/testkit/releases';
import { until } from '@rserpool/testkit/until';
import * as rpc from 'rserpool/rpc';
import * as browser from 'rserpool/rpc/browser';
import * as web from 'rserpool/rpc/handler';
import { afterAll, beforeAll, describe, expect, test } from 'vitest';
import { current } from '../../releases/project.ts';

const release = await builtRelease(lastRelease);
const fromRelease = (file: string): Promise<unknown> =>
  import(pathToFileURL(join(release.root, 'dist/npm/rserpool/dist', file)).href);

const pages = { current: browser, '1.0.0': (await fromRelease('rpc-browser.js')) as typeof browser };
const libraries = { current: rpc, '1.0.0': (await fromRelease('bundle/rpc.js')) as typeof rpc };
const handlers = { current: web, '1.0.0': (await fromRelease('bundle/rpc-handler.js')) as typeof web };
const gateways = { current, '1.0.0': release };

/** The keys that the bank has got, by visitor. */
const charges = new Map<string, Set<string>>();
/** Visitors whose calls get no answer from the bank. */
const held = new Set<string>();

async function charge(visitor: string, key: string, mayHang = true): Promise<void> {
  charges.set(visitor, (charges.get(visitor) ?? new Set<string>()).add(key));
  if (mayHang && held.has(visitor)) await new Promise(() => undefined);
}

const cartOf = ({ CallError }: Pick<typeof rpc, 'CallError'>) =>
  class Cart {
    lines: unknown[] = [];

    view(): unknown[] {
      return this.lines;
    }

    add(line: unknown): number {
      return this.lines.push(line);
    }

    async decline(visitor: string, call: rpc.Call): Promise<void> {
      await charge(visitor, call.key);
      throw new CallError('declined', 'no money', { data: 7n });
    }

    async buy(visitor: string, call: rpc.Call): Promise<number> {
      await charge(visitor, call.key);
      return this.lines.push('bought');
    }

    async *fill(count: number): AsyncGenerator<number> {
      for (let line = 0; line < count; line++) yield await Promise.resolve(this.lines.push(line));
    }

    async *tell(visitor: string, call: rpc.Call): AsyncGenerator<number> {
      while (this.lines.length < 4) {
        const count = this.lines.length;
        await call.step(`word ${count}`, ({ key }) => charge(visitor, key, count === 2));
        yield this.lines.push('word');
      }
    }

    async pay(visitor: string, call: rpc.Call): Promise<number> {
      await call.step('charge', ({ key }) => charge(visitor, key));
      return this.lines.push('paid');
    }
  };

const options = {
  key: '5e'.repeat(32),
  methods: ['view', 'add', 'decline', 'buy', 'fill', 'tell', 'pay'],
} as const;
const serverFronts = Object.keys(libraries).flatMap((server) =>
  Object.keys(gateways).map((gateway) => `${gateway} gateway, ${server} server`),
);
const fronts = [...Object.keys(handlers).map((version) => `${version} handler`), ...serverFronts];
const ports = await freePorts(fronts.length);
const portOf = (front: string): number | undefined => ports[fronts.indexOf(front)];
const mixes = Object.entries(pages).flatMap(([page, { connect }]) =>
  fronts.map((front) => ({
    name: `${page} page, ${front}`,
    connect,
    url: `http://127.0.0.1:${portOf(front)}/v1/calls/carts`,
  })),
);
type Mix = (typeof mixes)[number];
const stops: (() => unknown)[] = [];

beforeAll(async () => {
  const log = rpc.silent;
  for (const [version, library] of Object.entries(libraries)) {
    const registrar = await rpc.Registrar.start({ asap: '127.0.0.1:0', enrp: '127.0.0.1:0', log });
    const registrars = [registrar.asapAddress];
    const server = await library.serve('carts', cartOf(library), {
      ...options,
      registrars,
      signals: false,
      log,
    });
    stops.push(
      () => server.abort(),
      () => registrar.stop(),
    );
    for (const [gateway, { command }] of Object.entries(gateways)) {
      const port = portOf(`${gateway} gateway, ${version} server`);
      const args = `gateway carts --json --listen 127.0.0.1:${port} --registrar ${registrar.asapAddress}`;
      await new CliProcess(args.split(' '), { program: command }).event('ready');
    }
  }
  for (const [version, entry] of Object.entries(handlers)) {
    const route = entry.handler(cartOf(entry), { ...options, pool: 'carts', log });
    const server = createServer(entry.nodeListener(route));
    await once(server.listen(portOf(`${version} handler`), '127.0.0.1'), 'listening');
    stops.push(() => server.close().closeAllConnections());
  }
});

afterAll(async () => {
  await endAll();
  for (const stop of stops) await stop();
});

/** A page, with a copy of what the one before it has stored. */
function load({ connect, url }: Mix, stored: ReadonlyMap<string, string> = new Map()) {
  const entries = new Map(stored);
  const storage = {
    getItem: (name: string) => entries.get(name) ?? null,
    setItem: (name: string, value: string) => void entries.set(name, value),
    removeItem: (name: string) => void entries.delete(name),
  };
  return { entries, cart: connect<ReturnType<typeof cartOf>>(url).session({ storage, name: 'cart' }) };
}
type Cart = ReturnType<typeof load>['cart'];

async function read(
  stream: AsyncIterable<number>,
  limit = Infinity,
  items: number[] = [],
): Promise<number[]> {
  for await (const item of stream) if (items.push(item) === limit) break;
  return items;
}

function outcomeOf(answer: Promise<unknown>): Promise<string> {
  return answer.then(
    String,
    (error: unknown) => `${(error as rpc.CallError).code}: ${(error as Error).message}`,
  );
}

/** Leaves a page while the bank holds its call. */
async function interrupt(mix: Mix, method: 'buy' | 'pay' | 'tell') {
  const { cart, entries } = load(mix);
  const visitor = crypto.randomUUID();
  const items: number[] = [];
  held.add(visitor);
  void outcomeOf(method === 'tell' ? read(cart.tell(visitor), Infinity, items) : cart[method](visitor));
  await until(
    () =>
      charges.get(visitor)?.size === (method === 'tell' ? 3 : 1) && (method !== 'tell' || items.length === 2),
  );
  const stored = new Map(entries);
  await cart.close();
  held.delete(visitor);
  return { visitor, stored };
}

const linesOf = (cart: Cart): Promise<string> => outcomeOf(cart.view());

const named = mixes.map((mix) => [mix.name, mix] as const);

describe.each(named)('%s', (_, mix) => {
  test('carries values, errors and streams', async () => {
    const { cart } = load(mix);
    const [visitor, line] = [crypto.randomUUID(), new Map([[new Date(5), 6n]])];
    expect(await Promise.all([cart.add(line), cart.add('é\n')])).toEqual([1, 2]);
    for (const count of [1, 2]) {
      await expect(cart.decline(visitor)).rejects.toMatchObject({ code: 'declined', data: 7n });
      expect(charges.get(visitor)?.size).toBe(count);
    }
    expect(await read(cart.fill(2))).toEqual([3, 4]);
    expect(await read(cart.fill(9), 2)).toEqual([5, 6]);
    expect(await cart.view()).toEqual([line, 'é\n', 0, 1, 0, 1]);
  });

  test('pays once', async () => {
    const { cart } = load(mix);
    const visitor = crypto.randomUUID();
    expect([await cart.pay(visitor), charges.get(visitor)?.size, await cart.add('tea')]).toEqual([1, 1, 2]);
  });
});

describe.each(named)('%s', (_, mix) => {
  test('stores a session that every mix continues, and takes it back', async () => {
    for (const next of mixes) {
      const [first, visitor] = [load(mix), crypto.randomUUID()];
      await read(first.cart.fill(2));
      await outcomeOf(first.cart.decline(visitor));
      const second = load(next, first.entries);
      await outcomeOf(second.cart.decline(visitor));
      await second.cart.add('mug');
      const saved = next
        .connect<ReturnType<typeof cartOf>>(next.url)
        .session({ from: await first.cart.save() });
      expect
        .soft(
          [await linesOf(load(mix, second.entries).cart), await linesOf(saved), charges.get(visitor)?.size],
          next.name,
        )
        .toEqual(['0,1,mug', '0,1', 2]);
    }
  });

  test('leaves a call without steps, which every mix repeats with its key', async () => {
    for (const next of mixes) {
      const { visitor, stored } = await interrupt(mix, 'buy');
      const { cart } = load(next, stored);
      expect
        .soft([await outcomeOf(cart.buy(visitor)), charges.get(visitor)?.size], next.name)
        .toEqual(['1', 1]);
    }
  });

  test('leaves a stream in a step, which every mix resumes', async () => {
    for (const next of mixes) {
      const { visitor, stored } = await interrupt(mix, 'tell');
      const { cart } = load(next, stored);
      const outcome = [
        await outcomeOf(read(cart.tell(visitor))),
        await linesOf(cart),
        charges.get(visitor)?.size,
      ];
      expect.soft(outcome, next.name).toEqual(['1,2,3,4', 'word,word,word,word', 4]);
    }
  });

  test('leaves a call in a step, which every mix finishes before any other change', async () => {
    for (const next of mixes) {
      const { visitor, stored } = await interrupt(mix, 'pay');
      const { cart, entries } = load(next, stored);
      expect.soft(await outcomeOf(cart.add('cable')), next.name).toMatch(/^unfinished: /);
      expect.soft(await outcomeOf(cart.pay(visitor)), next.name).toBe('1');
      const last = load(mix, entries).cart;
      expect.soft([await linesOf(last), charges.get(visitor)?.size], next.name).toEqual(['paid', 1]);
    }
  });
});

test.each(named)(
  'the id of a session fails without a store, and runs nothing: %s',
  async (_, { connect, url }) => {
    const visitor = crypto.randomUUID();
    const cart = connect<ReturnType<typeof cartOf>>(url).session({ id: 'cart' });
    expect(await outcomeOf(cart.pay(visitor))).toMatch(/^invalid-argument: .*'store'/);
    expect(charges.has(visitor)).toBe(false);
  },
);

describe.each(Object.entries(pages))('with a store, a %s page', (_, { connect }) => {
  const versions = Object.keys(handlers) as (keyof typeof handlers)[];

  /** Handlers of both versions with one store. @returns a function that loads a page at one of them */
  function startHandlers() {
    const entries = new Map<string, rpc.StoreEntry>();
    const store: rpc.Store = {
      get: (name) => Promise.resolve(entries.get(name)),
      set(name, entry, expectedTag) {
        const isWritten = (entries.get(name)?.tag ?? '') === expectedTag;
        if (isWritten) entries.set(name, entry);
        return Promise.resolve(isWritten);
      },
    };
    return (version: keyof typeof handlers) => {
      const entry = handlers[version];
      const route = entry.handler(cartOf(entry), {
        ...options,
        pool: 'carts',
        store,
        owner: () => 'ann',
        log: rpc.silent,
      });
      return connect<ReturnType<typeof cartOf>>('http://localhost/carts', {
        fetch: (url, init) => route(new Request(url, init)),
      });
    };
  }

  test('continues a named session at the handlers of both versions in turn', async () => {
    const [pageAt, visitor] = [startHandlers(), crypto.randomUUID()];
    const counts = [];
    for (const version of [...versions, ...versions])
      counts.push(await pageAt(version).session({ id: 'cart' }).pay(visitor));
    expect([counts, charges.get(visitor)?.size]).toEqual([[1, 2, 3, 4], 4]);
  });

  test.each(versions)('is told that the %s handler takes no token', async (version) => {
    expect(await outcomeOf(startHandlers()(version).session().view())).toMatch(
      /^invalid-argument: .*only named sessions/,
    );
  });
});
