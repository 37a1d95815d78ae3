// Runs the payment of docs/calls.md, as the page has it, against a bank that answers when the test says so.
import { mkdtempSync, readFileSync, rmSync, writeFileSync } from 'node:fs';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import type { Call, CallOptions } from 'rserpool';
import { CallError, silent } from 'rserpool';
import { testPool } from 'rserpool/testing';
import { afterEach, beforeAll, expect, onTestFinished, test, vi } from 'vitest';

interface Example {
  readonly Order: new () => { pay(input: { cents: number }, call: Call<{ bank: Bank }>): Promise<void> };
  readonly pay: (
    order: { pay(input: { cents: number }, options: CallOptions): Promise<void> },
    orderId: string,
    cents: number,
  ) => Promise<string>;
}

type Answer = 'accept' | 'decline' | 'break';

/** Charges once for each idempotency key, as soon as a request arrives. */
class Bank {
  readonly charges = new Map<string, number>();
  readonly requests: ((answer: Answer) => void)[] = [];

  async charge(cents: number, { idempotencyKey }: { idempotencyKey: string }): Promise<object> {
    this.charges.set(idempotencyKey, cents);
    const answer = await new Promise<Answer>((resolve) => this.requests.push(resolve));
    if (answer === 'break') throw new Error('the connection to the bank broke');
    return answer === 'accept' ? { receipt: idempotencyKey } : { declined: true };
  }
}

/** Never reached: the test makes the timer expire. */
const timeoutMs = 987_654;
const patiently = { timeout: 60_000 };
let example: Example;

beforeAll(async () => {
  const page = readFileSync(new URL('../../docs/calls.md', import.meta.url), 'utf8');
  const section = /^### A payment that times out$([^]*?)^#/m.exec(page)?.[1] ?? '';
  const code = Array.from(section.matchAll(/```js\nexport ([^]*?)```/g), ([, block]) => block).join('');
  const folder = mkdtempSync(join(tmpdir(), 'rserpool-calls-page-'));
  const path = join(folder, 'payment.mjs');
  writeFileSync(path, `export default (CallError) => {\n${code}return { Order, pay };\n};\n`);
  const module = (await import(path)) as { default: (errorClass: unknown) => Example };
  example = module.default(CallError);
  rmSync(folder, { recursive: true });
});

afterEach(() => void vi.restoreAllMocks());

async function startPayment() {
  const bank = new Bank();
  const timers = vi.spyOn(globalThis, 'setTimeout');
  const warnings = vi.spyOn(console, 'warn').mockReturnValue();
  const client = { timeoutMs, silenceTimeoutMs: 60_000 };
  const pool = await testPool(example.Order, { context: { bank }, log: silent, client });
  onTestFinished(async () => {
    for (const answer of bank.requests) answer('break');
    await pool.close();
  });
  const order = pool.session();
  const request = (count: number): Promise<void> =>
    expect.poll(() => bank.requests.length, patiently).toBe(count);
  const outcome = example.pay(order, 'order-7', 450);
  await request(1);
  return {
    bank,
    pool,
    order,
    outcome,
    warnings,
    answer: async (count: number, answer: Answer): Promise<void> => {
      await request(count);
      bank.requests[count - 1]?.(answer);
    },
    timeOut: async (): Promise<void> => {
      const [expire] = timers.mock.calls.findLast(([, delayMs]) => delayMs === timeoutMs) ?? [];
      (expire as () => void)();
      await new Promise(setImmediate); // the client first reads what has arrived
    },
  };
}

test('a bank that answers after the timeout is not asked again', async () => {
  const { bank, outcome, answer, timeOut } = await startPayment();
  await timeOut();
  await answer(1, 'accept');
  expect(await outcome).toBe('paid');
  expect(bank.requests).toHaveLength(1);
});

test('a server that dies after charging costs no second charge, and no retry', async () => {
  const { bank, pool, outcome, answer, warnings } = await startPayment();
  await pool.crashServers();
  await answer(2, 'accept');
  expect(await outcome).toBe('paid');
  expect([...bank.charges.values()]).toEqual([450]);
  expect(warnings).not.toHaveBeenCalled();
});

test('a server that dies after the timeout costs a retry, and no second charge', async () => {
  const { bank, pool, outcome, answer, timeOut, warnings } = await startPayment();
  await timeOut();
  await pool.crashServers();
  await answer(2, 'accept');
  expect(await outcome).toBe('paid');
  expect([...bank.charges.values()]).toEqual([450]);
  expect(warnings).toHaveBeenCalledExactlyOnceWith(expect.stringContaining('no answer after'));
});

test('a refusal that comes after the timeout is learnt by the retry', async () => {
  const { outcome, answer, timeOut } = await startPayment();
  await timeOut();
  await answer(1, 'decline');
  await answer(2, 'decline');
  expect(await outcome).toBe('declined');
});

test('a payment whose outcome stays unknown is settled later, with one charge', async () => {
  const { bank, order, outcome, answer } = await startPayment();
  for (const count of [1, 2, 3]) await answer(count, 'break');
  expect(await outcome).toBe('unknown');
  const later = example.pay(order, 'order-7', 450);
  await answer(4, 'accept');
  expect(await later).toBe('paid');
  expect([...bank.charges.values()]).toEqual([450]);
});
