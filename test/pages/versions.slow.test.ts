// The page, the gateway and the server of 0.3.0, mixed with today's in every way. Each mix also opens what each other one has stored.
import { once } from 'node:events';
import { createServer } from 'node:http';
import { join } from 'node:path';
import { pathToFileURL } from 'node:url';
import { freePorts } from '@rserpool/testkit';
import { CliProcess, endAll } from '@rserpool/testkit/cli-process';
import { builtRelease } from '@rserpool/testkit/releases';
import { until } from '@rserpool/testkit/until';
import * as today from 'rserpool';
import * as newPage from 'rserpool/browser';
import { handler, nodeListener } from 'rserpool/handler';
import { afterAll, beforeAll, describe, expect, test } from 'vitest';
import { current } from '../releases/project.ts';

const release = await builtRelease('2e7a7749');
const old = (await import(pathToFileURL(release.library).href)) as typeof today;
const oldPage = (await import(pathToFileURL(join(release.library, '../browser.js')).href)) as typeof newPage;

/** The keys that the bank has got, by visitor. */
const charges = new Map<string, Set<string>>();
/** Visitors whose calls get no answer from the bank. */
const held = new Set<string>();

async function charge(visitor: string, key: string, mayHang = true): Promise<void> {
  charges.set(visitor, (charges.get(visitor) ?? new Set<string>()).add(key));
  if (mayHang && held.has(visitor)) await new Promise(() => undefined);
}

const cartOf = (library: typeof today) =>
  class Cart {
    lines: unknown[] = [];
    note = '';

    write(note: string): void {
      this.note = note;
    }

    view(): unknown[] {
      return this.lines;
    }

    add(line: unknown): number {
      return this.lines.push(line);
    }

    async decline(visitor: string, call: today.Call): Promise<void> {
      await charge(visitor, call.key);
      throw new library.CallError('declined', 'no money', { data: 7n });
    }

    async buy(visitor: string, call: today.Call): Promise<number> {
      await charge(visitor, call.key);
      return this.lines.push('bought');
    }

    async *fill(count: number): AsyncGenerator<number> {
      for (let line = 0; line < count; line++) yield await Promise.resolve(this.lines.push(line));
    }

    async *tell(visitor: string, call: today.Call): AsyncGenerator<number> {
      await call.checkpoint();
      while (this.lines.length < 4) {
        await charge(visitor, `${call.key} ${this.lines.length}`, this.lines.length === 2);
        yield this.lines.push('word');
        await call.checkpoint();
      }
    }

    /** At 0.3.0 it charges without a step, so a second run there would show. */
    async pay(visitor: string, call: today.Call): Promise<number> {
      await (library === old
        ? charge(visitor, call.key)
        : call.step('charge', ({ key }) => charge(visitor, key)));
      return this.lines.push('paid');
    }
  };

const options = {
  key: '5e'.repeat(32),
  methods: ['write', 'view', 'add', 'decline', 'buy', 'fill', 'tell', 'pay'],
} as const;
const servers = ['old', 'new', 'strict'];
const ports = await freePorts(7);
const fronts = [
  { gateway: 'no', server: 'handler' },
  ...servers.flatMap((server) => ['old', 'new'].map((gateway) => ({ gateway, server }))),
].map((front, index) => ({ ...front, port: ports[index] }));
const mixes = ['old', 'new'].flatMap((page) =>
  fronts.map(({ gateway, server, port }) => ({
    name: `${page} page, ${gateway} gateway, ${server} server`,
    connect: (page === 'old' ? oldPage : newPage).connect,
    url: `http://127.0.0.1:${port}/v1/calls/carts`,
    port,
    server,
    hasSteps: ![page, gateway, server].includes('old'),
    hasCheckpoints: server === 'old' || server === 'new',
  })),
);
type Mix = (typeof mixes)[number];
/** What the gateways have logged, by their ports. */
const logs = new Map<number | undefined, () => string>();
const stops: (() => unknown)[] = [];

beforeAll(async () => {
  for (const kind of servers) {
    const registrar = await today.Registrar.start({
      asap: '127.0.0.1:0',
      enrp: '127.0.0.1:0',
      log: today.silent,
    });
    const library = kind === 'old' ? old : today;
    const server = await library.serve<object>('carts', cartOf(library), {
      ...options,
      ...(kind === 'strict' && { strict: true }),
      registrars: [registrar.asapAddress],
      signals: false,
      log: today.silent,
    });
    stops.push(
      () => server.abort(),
      () => registrar.stop(),
    );
    for (const { gateway, port } of fronts.filter((front) => front.server === kind)) {
      const args = `gateway carts --json --listen 127.0.0.1:${port} --registrar ${registrar.asapAddress}`;
      const started = new CliProcess(args.split(' '), {
        program: (gateway === 'old' ? release : current).command,
      });
      await started.event('ready');
      logs.set(port, () => started.stderr);
    }
  }
  const server = createServer(
    nodeListener(handler(cartOf(today), { ...options, pool: 'carts', log: today.silent })),
  );
  await once(server.listen(ports[0], '127.0.0.1'), 'listening');
  stops.push(() => server.close().closeAllConnections());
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
    (error: unknown) => `${(error as today.CallError).code}: ${(error as Error).message}`,
  );
}

/** Leaves a page while the bank holds its call. */
async function interrupt(mix: Mix, method: 'buy' | 'pay' | 'tell', note?: string) {
  const { cart, entries } = load(mix);
  if (note !== undefined) await cart.write(note);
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
/** An error that names the version, or the feature, that is missing. The text of a handler's exception is only logged. */
const refusal =
  /^(old-server|timeout|state-refused|invalid-argument|failed): .*(0\.[34]|steps|checkpoint|not the token|token is malformed|log says why)/;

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

  test('pays once, or refuses before the first step', async () => {
    const { cart } = load(mix);
    const visitor = crypto.randomUUID();
    const outcome = [await outcomeOf(cart.pay(visitor)), charges.get(visitor)?.size, await cart.add('tea')];
    expect(outcome).toEqual(
      mix.hasSteps || mix.server === 'old' ? ['1', 1, 2] : [expect.stringMatching(refusal), undefined, 1],
    );
    if (String(outcome[0]).includes('log says why'))
      await until(() => expect(logs.get(mix.port)?.()).toContain('steps need rserpool 0.4'));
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

  if (mix.hasCheckpoints)
    test('leaves a stream at a checkpoint, which every mix continues or refuses', async () => {
      for (const next of mixes) {
        const { visitor, stored } = await interrupt(mix, 'tell');
        const { cart } = load(next, stored);
        const outcome = [
          await outcomeOf(read(cart.tell(visitor))),
          await linesOf(cart),
          charges.get(visitor)?.size,
        ];
        expect
          .soft(outcome, next.name)
          .toEqual(
            next.hasCheckpoints
              ? ['3,4', 'word,word,word,word', 4]
              : [expect.stringMatching(refusal), 'word,word', 3],
          );
      }
    });

  if (mix.hasSteps)
    test('leaves a call in a step, which every mix finishes or leaves to one that can', async () => {
      // Side by side, since a page looks for a newer gateway until its timeout.
      await Promise.all(
        mixes.map(async (next) => {
          const { visitor, stored } = await interrupt(mix, 'pay');
          const { cart, entries } = load(next, stored);
          expect.soft(await outcomeOf(cart.add('cable')), next.name).toMatch(/^[a-z-]+: /);
          expect.soft(await outcomeOf(cart.pay(visitor)), next.name).toMatch(next.hasSteps ? /^1$/ : refusal);
          const last = load(mix, entries).cart;
          if (!next.hasSteps) await outcomeOf(last.pay(visitor));
          expect.soft([await linesOf(last), charges.get(visitor)?.size], next.name).toEqual(['paid', 1]);
        }),
      );
    });
});

test('after a rollback, a page opens a large state only if its stream with checkpoints had ended', async () => {
  const [before, after] = ['new', 'old'].map((age) =>
    mixes.find(({ name }) => name === `${age} page, ${age} gateway, ${age} server`),
  ) as [Mix, Mix];
  const { visitor, stored } = await interrupt(before, 'tell', 'x'.repeat(5_000));
  const stranded = load(after, stored);
  await expect(stranded.cart.view()).rejects.toMatchObject({ code: 'state-refused' });
  stranded.entries.delete('cart');
  expect(await load(after, stranded.entries).cart.view()).toEqual([]);

  const finished = load(before, stored);
  await read(finished.cart.tell(visitor));
  expect(await load(after, finished.entries).cart.view()).toHaveLength(4);
});
