// Runs the examples of the manual's pages on steps and idempotency as they are printed, and checks what they say about them.
import { until } from '@rserpool/testkit/until';
import type { Call, StreamStep } from 'rserpool/rpc';
import { CallError, silent } from 'rserpool/rpc';
import { testPool } from 'rserpool/rpc/testing';
import { afterEach, expect, onTestFinished, test, vi } from 'vitest';
import { evaluate, examples } from './page-examples.ts';

/** Never reached: a test makes the timer expire. */
const timeoutMs = 987_654;
const options = { log: silent, client: { timeoutMs, silenceTimeoutMs: 60_000 } };

afterEach(() => void vi.restoreAllMocks());

/** Acts once for each idempotency key, as soon as a request arrives. */
class Ledger {
  readonly #entries = new Map<string, unknown>();
  /** One runs before each answer. */
  readonly mishaps: (() => unknown)[] = [];

  get entries(): unknown[] {
    return [...this.#entries.values()];
  }

  readonly enter = async (
    entry: unknown,
    { idempotencyKey }: { idempotencyKey: string },
  ): Promise<unknown> => {
    if (!this.#entries.has(idempotencyKey)) this.#entries.set(idempotencyKey, entry);
    await this.mishaps.shift()?.();
    return this.#entries.get(idempotencyKey);
  };
}
const fine = (): void => undefined;
const broken = (): Promise<never> => Promise.reject(new Error('the connection broke'));
const refusal = (code: string) => (): Promise<never> => Promise.reject(new CallError(code, 'no'));

async function poolOf(ledger: Ledger) {
  const ship = (input: unknown, { key }: Call): Promise<unknown> =>
    ledger.enter(input, { idempotencyKey: key });
  const pool = await testPool({ ship }, { ...options, methods: ['ship'] });
  onTestFinished(() => pool.close());
  return pool;
}

const rules = examples('rpc/steps.md', 'Rules').join('');

async function startShop({ body = rules, interruptSteps = false } = {}) {
  const [charges, refunds, parcels] = [new Ledger(), new Ledger(), new Ledger()];
  const [labels, mails, points] = [new Ledger(), new Ledger(), new Ledger()];
  let cents = 450;
  const Order = evaluate(
    `class {
      lines = ['tea'];
      receipts = [];
      add() { this.lines.push('milk'); }
      paid() { return this.receipts; }
      async checkOut(_, call) { ${body} }
    }`,
    {
      prices: { quote: () => cents++ },
      payments: { charge: charges.enter, refund: refunds.enter },
      warehouse: await poolOf(parcels),
      labels: { print: labels.enter },
      mail: { send: mails.enter },
      loyalty: { pointsFor: (paid: number) => Math.floor(paid / 100), add: points.enter },
    },
  ) as new () => { add(): void; paid(): number[]; checkOut(): void };
  const pool = await testPool(Order, { ...options, interruptSteps, methods: ['add', 'paid', 'checkOut'] });
  onTestFinished(() => pool.close());
  const order = pool.session();
  const pay = evaluate(examples('rpc/idempotency.md', 'A payment that times out')[0], {
    console: { warn: fine },
  }) as (order: object, id: string) => Promise<string>;
  const books = async (session = order): Promise<unknown> => [
    charges.entries,
    parcels.entries,
    refunds.entries,
    await session.paid(),
  ];
  return { charges, parcels, labels, mails, points, pool, order, books, pay: () => pay(order, 'order-7') };
}
const paidOnce = [[450], [['tea']], [], [450]];

function timeOutLater(): () => Promise<void> {
  const timers = vi.spyOn(globalThis, 'setTimeout');
  return async () => {
    const [expire] = timers.mock.calls.findLast(([, delayMs]) => delayMs === timeoutMs) ?? [];
    (expire as () => void)();
    await new Promise(setImmediate); // the client first reads what has arrived
  };
}

test.each([
  ['answers after the timeout', true, false],
  ['loses its server', false, true],
  ['loses its server after the timeout', true, true],
])('a charge that %s is made once', async (_, isLate, crashes) => {
  const { charges, pool, books, pay } = await startShop();
  const timeOut = timeOutLater();
  charges.mishaps.push(async () => {
    if (isLate) await timeOut();
    if (crashes) await pool.crashServers();
  });
  expect(await pay()).toBe('paid');
  expect(await books()).toEqual(paidOnce);
});

test('each effect happens once although every step runs twice', async () => {
  const { charges, parcels, labels, mails, points, order } = await startShop({ interruptSteps: true });
  await order.add();
  await order.checkOut();
  expect([charges.entries, mails.entries, await order.paid()]).toEqual([[451], [451], [451]]);
  expect([labels.entries, parcels.entries, points.entries]).toEqual([
    ['tea', 'milk'],
    [['tea', 'milk']],
    [4],
  ]);
});

test('a step with retries survives three transient errors', async () => {
  const { mails, order } = await startShop();
  mails.mishaps.push(broken, broken, broken);
  await order.checkOut();
  expect([mails.mishaps, mails.entries]).toEqual([[], [450]]);
});

test.each([
  ['a duplicate step name', 'label ${index}', 'label'],
  ['nested steps', 'await awardPoints(); // Wrong:', ''],
  ['a step that changes a field', 'this.receipts.push(receipt)', "await call.step('push', () => $&)"],
])('testPool rejects %s', async (_, right, wrong) => {
  const { order } = await startShop({ body: rules.replace(right, wrong) });
  await order.add();
  await expect(order.checkOut()).rejects.toMatchObject({ code: 'unfinished' });
});

test("a Node client's key deduplicates across sessions", async () => {
  const { charges, pool } = await startShop();
  for (const key of ['order-1', 'order-1', 'order-2']) await pool.session().checkOut(undefined, { key });
  expect(charges.entries).toEqual([450, 452]);
});

test('a refusal that comes after the timeout is learnt by the retry', async () => {
  const { charges, pay } = await startShop();
  const timeOut = timeOutLater();
  charges.mishaps.push(() => timeOut().then(refusal('declined')), refusal('declined'));
  expect(await pay()).toBe('refused');
});

test('a warehouse that fails causes no refund, and the payment is settled later', async () => {
  const { parcels, books, pay } = await startShop();
  parcels.mishaps.push(broken, broken, broken);
  expect([await pay(), await pay()]).toEqual(['unknown', 'paid']);
  expect(await books()).toEqual(paidOnce);
});

test('a warehouse that ships and then rejects the repeated call causes no refund', async () => {
  const { parcels, pool, order, books } = await startShop();
  parcels.mishaps.push(() => pool.crashServers(), refusal('rate-limited'));
  await expect(order.checkOut()).rejects.toMatchObject({ code: 'rate-limited' });
  expect(await books()).toEqual([[450], [['tea']], [], []]);
});

test('a rejected label causes a refund, and nothing is shipped', async () => {
  const { labels, order, books } = await startShop();
  labels.mishaps.push(refusal('bad-address'));
  await expect(order.checkOut()).rejects.toMatchObject({ code: 'bad-address' });
  expect(await books()).toEqual([[450], [], [450], []]);
});

test('a warehouse that refuses causes a refund, and the state is unchanged', async () => {
  const { parcels, books, pay } = await startShop();
  parcels.mishaps.push(refusal('sold-out'));
  expect([await pay(), await pay()]).toEqual(['refused', 'refused']);
  expect(await books()).toEqual([[450], [['tea']], [450], []]);
});

test('a payment that is repeated after its success counts once', async () => {
  const { books, pay } = await startShop();
  expect([await pay(), await pay()]).toEqual(['paid', 'paid']);
  expect(await books()).toEqual(paidOnce);
});

test.each(['whole', 'cut short'])(
  'a token continues an unfinished call, with its journal %s',
  async (how) => {
    const { parcels, pool, order, books } = await startShop();
    parcels.mishaps.push(broken);
    await expect(order.checkOut()).rejects.toMatchObject({ code: 'unfinished' });
    const token = await order.save();
    const later = pool.session({ from: how === 'whole' ? token : token.split('.', 2).join('.') });
    await later.checkOut();
    expect(await books(later)).toEqual(paidOnce);
  },
);

test('other calls only read until an unfinished call is abandoned', async () => {
  const { parcels, order, books } = await startShop();
  parcels.mishaps.push(broken);
  for (const method of ['checkOut', 'add'] as const)
    await expect(order[method]()).rejects.toMatchObject({ code: 'unfinished', data: { method: 'checkOut' } });
  expect(await order.paid()).toEqual([]);
  await order.save({ abandon: true });
  await order.add();
  expect(await books()).toEqual([[450], [['tea']], [], []]);
});

test.each([
  [false, 1],
  [true, 3],
])('with fresh: %s, three orders from a shared cart have %i keys', async (fresh, keys) => {
  const { charges, pool, order } = await startShop();
  await order.add();
  for (let person = 0; person < 3; person++)
    await pool.session({ from: await order.save({ fresh }) }).checkOut();
  expect(charges.entries).toHaveLength(keys);
});

test('a fresh token gives a declined card a new key', async () => {
  const { charges, pool, order } = await startShop();
  const declined = pool.session({ from: await order.save() });
  charges.mishaps.push(refusal('declined'));
  await expect(declined.checkOut()).rejects.toMatchObject({ code: 'declined' });
  await pool.session({ from: await declined.save({ fresh: true }) }).checkOut();
  expect(charges.entries).toHaveLength(2);
});

test.each(['break', 'signal'])('a reader who leaves by %s after a failover pays once', async (how) => {
  const bills = new Ledger();
  const words = Array.from({ length: 200 }, (_, index) => index);
  const Chat = evaluate(`class { ${examples('rpc/steps.md', 'Steps in streams')[0]} }`, {
    model: { answer: (_: string, parts: number[]) => words.slice(parts.length) },
    payments: { charge: bills.enter },
    centsPerAnswer: 5,
  }) as new () => { ask(question: string): AsyncIterable<number> };
  await using pool = await testPool(Chat, { ...options, methods: ['ask'] });
  const stop = new AbortController();
  const read: number[] = [];
  try {
    for await (const word of pool.session().ask('?', { signal: stop.signal })) {
      if (read.push(word) === 3) await pool.crashServers();
      if (read.length < 100) continue;
      if (how === 'break') break;
      stop.abort();
    }
  } catch (error) {
    if (!stop.signal.aborted) throw error;
  }
  await until(() => bills.entries.length > 0);
  expect([read, bills.entries]).toEqual([words.slice(0, 100), [5]]);
});

test("the Stripe step retries a lost answer, and turns a declined card into the call's error", async () => {
  const charges = new Ledger();
  const shop = evaluate(
    `{ async pay(payment, call) { ${examples('rpc/steps.md', 'Retries and timeouts')[0]} return paymentId; } }`,
    {
      stripe: { paymentIntents: { create: charges.enter } },
      CallError,
    },
  ) as { pay(payment: { id: string }): string };
  await using pool = await testPool(shop, { ...options, methods: ['pay'] });
  charges.mishaps.push(broken, fine, () =>
    Promise.reject(Object.assign(new Error(), { type: 'StripeCardError' })),
  );
  expect([await pool.pay({ id: 'a' }, { key: 'a' }), charges.entries]).toEqual(['a', [{ id: 'a' }]]);
  await expect(pool.pay({ id: 'b' }, { key: 'b' })).rejects.toMatchObject({ code: 'declined' });
});

test('a model that cannot continue starts again behind a reset', async () => {
  let runs = 0;
  async function* answer(): AsyncGenerator<string> {
    yield `run ${++runs}`;
    if (runs === 1) await new Promise(fine);
  }
  const source = evaluate(examples('rpc/steps.md', 'A source that cannot resume')[0], {
    model: { answer },
    question: '?',
  }) as (step: StreamStep) => AsyncIterable<unknown>;
  await using pool = await testPool(
    { ask: (_: undefined, call: Call) => call.stream('answer', source) },
    { ...options, methods: ['ask'] },
  );
  const read: unknown[] = [];
  for await (const part of pool.ask(undefined, { key: 'question-1' }))
    if (read.push(part) === 1) await pool.crashServers();
  expect(read).toEqual(['run 1', { reset: true }, 'run 2']);
});

test('a model that is always interrupted starts five times', async () => {
  let runs = 0;
  function* answer(): Generator<string> {
    yield `run ${++runs}`;
    throw new Error('interrupted');
  }
  const source = evaluate(examples('rpc/steps.md', 'A source that cannot resume')[0], {
    model: { answer },
    question: '?',
    CallError,
  }) as (step: Pick<StreamStep, 'parts'>) => AsyncIterable<unknown>;
  const parts: unknown[] = [];
  async function run(): Promise<void> {
    for await (const part of source({ parts })) parts.push(part);
  }
  for (let start = 1; start <= 5; start++) await expect(run()).rejects.toThrow(/^interrupted$/);
  await expect(run()).rejects.toMatchObject({ code: 'too-many-restarts' });
  expect(runs).toBe(5);
});
