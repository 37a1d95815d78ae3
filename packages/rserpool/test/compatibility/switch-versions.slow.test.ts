// The option `compatibility: '0.1'`, judged by release 6cb51ea1 itself.
import { randomBytes } from 'node:crypto';
import { setTimeout as sleep } from 'node:timers/promises';
import { expect, onTestFinished, test } from 'vitest';
import * as current from '../../src/index.ts';
import type { Methods, PoolElement } from '../../src/index.ts';
import { deferred } from '../../../pool/src/waiting.ts';
import { all, failureOf } from '../calls-world.ts';
import { oldLibrary } from '../old-library.ts';
import { newUser, startRegistrar } from '../../../pool/test/world.ts';
import { servedPool } from './deprecated-world.ts';
import { lossyValues, Money, seeHooks, seeState, seeStreams, seeValues } from './program-of-0.1.ts';
import type { Side } from './program-of-0.1.ts';

const sides = {
  old: { library: await oldLibrary(), options: {} },
  switched: { library: current, options: { compatibility: '0.1' } },
  plain: { library: current, options: {} },
} satisfies Record<string, Side>;
const { old, switched, plain } = sides;

async function seeAll(client: Side, server: Side): Promise<unknown[]> {
  const parts = [seeState, seeStreams, seeHooks].map((see) => see(client, server));
  return Promise.all([seeValues(client, server, lossyValues), ...parts]);
}

test.each([
  ['switched', 'switched'],
  ['old', 'switched'],
  ['switched', 'old'],
] as const)('the %s client and the %s server see what two of 0.1 see', async (client, server) => {
  expect(await seeAll(sides[client], sides[server])).toStrictEqual(await seeAll(old, old));
});

test('one side with the switch is enough for the values that it receives', async () => {
  const only = (seen: Record<string, unknown>, parts: readonly string[]): unknown[] =>
    Object.values(seen).map((all) => parts.map((part): unknown => Reflect.get(Object(all) as object, part)));
  const expected = await seeValues(old, old);
  const answers = ['result', 'items', 'data'];
  expect(only(await seeValues(plain, switched), ['input'])).toStrictEqual(only(expected, ['input']));
  expect(only(await seeValues(switched, plain), answers)).toStrictEqual(only(expected, answers));
  expect(only(await seeValues(old, plain), answers)).toStrictEqual(only(expected, answers));
});

class Ledger {
  entries: unknown[] = [];
  last: unknown = null;
  ballast = 'x'.repeat(1_000); // so that changes travel without the whole state
  book(entry: object): number {
    this.last = { at: new Date(0), rate: NaN, note: undefined, price: new Money(5) };
    return this.entries.push([entry, entry, this.last]);
  }
  // oxlint-disable-next-line typescript/require-await -- a stream
  async *list(): AsyncGenerator {
    yield* this.entries;
  }
}

const psk = randomBytes(32);
const tls = current.preSharedKeyTls({ identity: 'pool', key: psk, keyOf: () => psk });

test.each([
  ['the default transport', {}],
  ['TLS with a pre-shared key', { tls }],
])('an upgrade with the switch can be rolled back at any moment, over %s', async (_, transport) => {
  const registrar = await startRegistrar({ timers: {}, ...transport });
  const network = { registrars: [registrar.asapAddress], log: current.silent, ...transport };
  const start = ({ library, options }: Side): Promise<PoolElement> =>
    library.serve('Pool', Ledger, { ...network, ...options, key: '1'.repeat(64) });
  let server = await start(old);
  const pools = [old, switched].map(({ library, options }) =>
    library.connect<typeof Ledger>('Pool', { ...network, ...options, timeoutMs: 60_000 }),
  );
  onTestFinished(() => Promise.all(pools.map((pool) => pool.close())).then(() => server.abort()));
  const ledgers = pools.map((pool) => pool.session());
  const bookAll = (): Promise<number[]> =>
    Promise.all(ledgers.map((ledger) => ledger.book({ on: new Date(0), share: NaN })));
  let count = 0;
  for (const how of ['drain', 'abort'] as const)
    for (const side of [switched, switched, old]) {
      const last = server;
      server = await start(side);
      // The first calls are on their way when the server leaves, and the others reach the next one.
      expect((await Promise.all([bookAll(), last[how]()]))[0]).toEqual([++count, count]);
      expect(await bookAll()).toEqual([++count, count]);
    }
  const at = new Date(0).toJSON();
  const entry = [
    { on: at, share: null },
    { on: at, share: null },
    { at, rate: null, price: '0.05' },
  ];
  for (const ledger of ledgers)
    expect(await all(ledger.list())).toStrictEqual(Array<unknown>(count).fill(entry));
});

class Counter {
  count = 0;
  add(): number {
    return ++this.count;
  }
  hang(): Promise<void> {
    this.add();
    return new Promise(() => undefined);
  }
}

test('a handler that ignores its signal keeps its changes', async () => {
  const overdue = deferred();
  class Patient extends Counter {
    override async hang(): Promise<void> {
      this.add();
      await overdue.promise;
    }
  }
  // Without the switch, the same call shows when the time is over.
  const [patient, other] = [await servedPool(Patient, switched.options), await servedPool(Counter)];
  const abandon = async (counter: Methods<Counter>): Promise<unknown[]> => {
    await counter.add();
    const hung = failureOf(counter.hang(undefined, { timeoutMs: 1_000 }));
    return [await counter.add(undefined, { timeoutMs: 60_000 }), await hung];
  };
  const seen = abandon(patient.pool.session());
  await sleep(2_000); // longer than the interval at which a server looks for overdue handlers
  await abandon(other.pool.session());
  overdue.resolve();
  expect(await seen).toEqual([3, ['timeout', true]]);
});

test('a signal does not prolong the wait for a registrar', async () => {
  const registrar = await startRegistrar();
  await registrar.stop();
  const { signal } = new AbortController();
  const options = { ...switched.options, log: current.silent };
  const user = newUser([registrar], options);
  const waits = [
    user.resolve('Pool', { signal }),
    user.openSession('Pool', { signal }),
    current.serve('Pool', Counter, { ...options, registrars: [registrar.asapAddress], signal }),
  ];
  const failure = { reason: { code: 'no-registrar' } };
  expect(await Promise.allSettled(waits)).toMatchObject([failure, failure, failure]);
});
