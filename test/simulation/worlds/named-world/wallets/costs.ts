// What calls may cost a store. These checks run without other faults, each on sessions of its own.
import type { Books } from '../books.ts';
import { soloPrefix } from '../faulty-store.ts';
import type { FaultyStore } from '../faulty-store.ts';
import type { Ledger, Order } from './ledger.ts';
import type { Person } from './people.ts';

/** That is 20 changes a second, of which the steady load takes a quarter. */
const smallStore = { connections: 2, latencyMs: 50 };
const callIntervalMs = 200;
const stallMs = 8_000;
const peakCalls = 250;
/** The manual's 64, and as many for what those calls do next. */
const maxOpenOperations = 128;
/** A call that begins this long after a stall or a peak succeeds within its default timeout. */
const recoveryMs = 3_000;
/** What a step adds besides its result: its name, times and seals. */
const stepOverheadBytes = 300;
/** A short call writes its whole entry with each step, which saves operations. */
const shortCallBytes = 32_768;

export function newSoloOrder(ledger: Ledger, method: Order['method'], input: Partial<Order['input']>): Order {
  return ledger.newOrder({ wallet: `${soloPrefix}${ledger.orders.length}`, method, hasKey: false }, input);
}

/** Keeps up a load that a small store can bear, and stalls that store or adds a peak. */
export async function checkRecovery(
  books: Books,
  ledger: Ledger,
  store: FaultyStore,
  person: Person,
): Promise<void> {
  const { capacity } = store;
  const calls: Promise<unknown>[] = [];
  const isStall = books.draw.chance(0.5);
  const calmAtMs = books.nowMs + (isStall ? stallMs : 0) + recoveryMs;
  const call = async (): Promise<void> => {
    const order = newSoloOrder(ledger, 'adjust', { cents: 1 });
    const startMs = books.nowMs;
    await person
      .session(order.wallet)
      .call('adjust', order.input)
      .catch((error: unknown) => {
        if (startMs >= calmAtMs) ledger.violation('calls-succeed-after-an-overload', order, String(error));
      });
  };
  books.count(isStall ? 'long stalls' : 'peaks');
  store.capacity = smallStore;
  store.maxOpenOperations = 0;
  if (isStall) store.untilMs.stall = books.nowMs + stallMs;
  calls.push(...Array.from({ length: isStall ? peakCalls / 5 : peakCalls }, call));
  while (books.nowMs < calmAtMs + recoveryMs) {
    calls.push(call());
    await person.process.sleep(callIntervalMs);
  }
  await Promise.all(calls);
  if (store.maxOpenOperations > maxOpenOperations)
    books.violation('open-operations-are-bounded', undefined, `a holder has had ${store.maxOpenOperations}`);
  store.capacity = capacity;
}

/** A call may write five times what it adds to its journal, and the state twice. */
export async function checkWrittenBytes(
  books: Books,
  ledger: Ledger,
  store: FaultyStore,
  person: Person,
): Promise<void> {
  const { draw } = books;
  const size = { steps: draw.small(1, 100, 2), receiptBytes: draw.oneOf(10, 300, 2_000) };
  const order = newSoloOrder(ledger, draw.oneOf('pay', 'ask'), size);
  const startBytes = store.sentBytes;
  await person.session(order.wallet).call('annotate', draw.oneOf(0, 1_000, 4_000, 10_000, 100_000));
  const stateBytes = store.sentBytes - startBytes;
  const error = await person.deliver(order, 'patient');
  if (error !== undefined) throw error;
  const writtenBytes = store.sentBytes - startBytes - stateBytes;
  const changedBytes = size.steps * (size.receiptBytes + stepOverheadBytes);
  if (writtenBytes > 5 * changedBytes + 2 * stateBytes + shortCallBytes)
    ledger.violation(
      'writes-grow-with-the-work',
      order,
      `${JSON.stringify(size)} on a state of ${stateBytes} bytes write ${writtenBytes}`,
    );
}
