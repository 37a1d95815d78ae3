// The oracle of the wallet worlds. It knows what users have asked for and were told, what the payment provider has done, and the wallets'
// statements. It reads no entry of the store.
import { privateText } from '../books.ts';
import type { Books } from '../books.ts';
import type { VirtualProcess } from '../../virtual-processes.ts';

export interface OrderInput {
  readonly id: number;
  readonly note: string;
  /** For each step, or for the whole order if it has none. Negative if the wallet pays. */
  readonly cents: number;
  readonly steps: number;
  /** The size of each step's result. */
  readonly receiptBytes: number;
}

/** A line of a wallet's statement. */
export type Booking = readonly [orderId: number, user: string, cents: number];

export interface Statement {
  readonly cents: number;
  readonly bookings: readonly Booking[];
}

/** One thing that a user or a webhook wants, however often it is delivered. */
export interface Order {
  readonly wallet: string;
  /** `adjust` has no steps, `ask` is a stream without payments, and no `handler` lists `chargeBack`. */
  readonly method: 'pay' | 'adjust' | 'chargeBack' | 'closeOut' | 'ask';
  readonly input: OrderInput;
  readonly hasKey: boolean;
  /** The user of each call of its method. A resume is none. */
  readonly callers: string[];
  /** By the idempotency key. */
  readonly payments: Map<string, { readonly step: number; readonly user: string }>;
  /** Where the one caller is that may repeat it without a key. */
  repeater?: VirtualProcess;
  /** When its handler has last come to its end. */
  returnedAtMs?: number;
  /** What a caller has been told for certain. */
  outcome?: 'booked' | 'refused';
  /** Defined once an operator has begun to abandon it. */
  abandonment?: { resolvedAtMs: number; unresolved: number };
}

/** What the log says of an abandoned call. Of many steps, it has the first and the last keys. */
interface Report {
  readonly key: string;
  readonly stepKeys: string;
  readonly stepCount: number;
}

export class Ledger {
  readonly orders: Order[] = [];
  readonly #books: Books;
  /** Those of closed wallets by the idempotency key, and the last ones by the wallet. */
  readonly #statements = new Map<string, Statement>();
  readonly #reports: Report[] = [];

  constructor(books: Books) {
    this.#books = books;
  }

  newOrder(plan: Pick<Order, 'wallet' | 'method' | 'hasKey'>, input: Partial<OrderInput>): Order {
    const id = this.orders.length;
    const whole = { id, note: privateText, cents: 0, steps: 0, receiptBytes: 0, ...input };
    const order = { ...plan, input: whole, callers: [], payments: new Map() };
    this.orders.push(order);
    this.#books.count('orders');
    return order;
  }

  orderOf(input: unknown): Order {
    const order = this.orders[(input as OrderInput).id];
    if (order === undefined) throw new RangeError(`no order has the input ${JSON.stringify(input)}`);
    return order;
  }

  violation(invariant: string, order: Order, what: string): void {
    this.#books.violation(invariant, undefined, `order ${order.input.id}, ${order.method}: ${what}`);
  }

  onAttempt(order: Order, step: number): void {
    const { nowMs } = this.#books;
    const isAbandoned = nowMs > (order.abandonment?.resolvedAtMs ?? Infinity) && order.callers.length === 1;
    if (isAbandoned) this.violation('abandoned-calls-start-no-step', order, `step ${step} starts`);
  }

  /** The provider acts once for each idempotency key. */
  onPayment(order: Order, step: number, key: string, user: string): void {
    const earlier = [...order.payments.values()];
    if (!order.callers.includes(user))
      this.violation('payments-are-for-their-caller', order, `${user} has never called it`);
    // A delivery after an abandonment is a new call.
    if (order.abandonment === undefined || order.callers.length === 1) {
      if (earlier.some((payment) => payment.user !== user))
        this.violation('payments-are-for-their-caller', order, `it goes on for ${user}`);
      if (!order.payments.has(key) && earlier.some((payment) => payment.step === step))
        this.violation('orders-are-paid-once', order, `step ${step} pays again`);
    }
    this.#books.count('payments');
    order.payments.getOrInsert(key, { step, user });
  }

  onOutcome(order: Order, outcome: NonNullable<Order['outcome']>): void {
    if ((order.outcome ??= outcome) !== outcome)
      this.violation('keys-run-once', order, `it was ${order.outcome}, and is now ${outcome}`);
  }

  onStatement(key: string, statement: Statement): void {
    this.#statements.getOrInsert(key, structuredClone(statement));
  }

  onReport(report: object | undefined): void {
    this.#reports.push({ key: '', stepKeys: '', stepCount: 0, ...report });
  }

  /** Needs the last statement of each wallet. */
  check(): void {
    const statements = [...this.#statements.values()];
    for (const { cents, bookings } of statements)
      if (cents < 0 || cents !== bookings.reduce((sum, booking) => sum + booking[2], 0))
        this.#books.violation(
          'balances-match-payments',
          undefined,
          `a balance of ${cents} has other bookings`,
        );
    const bookings = Map.groupBy(
      statements.flatMap((statement) => statement.bookings),
      ([id]) => id,
    );
    for (const order of this.orders) this.#checkOrder(order, bookings.get(order.input.id) ?? []);
  }

  #checkOrder(order: Order, bookings: readonly Booking[]): void {
    const { outcome, payments, input, abandonment } = order;
    const what = `it has ${bookings.length} bookings and ${payments.size} payments of ${input.steps}`;
    if (bookings.length > 1)
      this.violation(order.hasKey ? 'keys-run-once' : 'orders-are-paid-once', order, what);
    if (outcome !== undefined && (outcome === 'booked') !== bookings.length > 0)
      this.violation('answers-match-the-statement', order, `it was ${outcome}, but ${what}`);
    if (order.method === 'ask') return;
    const [, user] = bookings[0] ?? [];
    const booked = payments.values().filter((payment) => payment.user === user);
    if (abandonment === undefined) {
      if (payments.size !== bookings.length * input.steps)
        this.violation('balances-match-payments', order, what);
      else if (booked.toArray().length < payments.size)
        this.violation('payments-are-for-their-caller', order, `it is booked for ${user}`);
      return;
    }
    const keys = [...payments.keys()];
    const reports = this.#reports.filter(({ stepKeys }) => keys.some((key) => stepKeys.includes(key)));
    const counts = [...Map.groupBy(reports, ({ key }) => key).values()].map((same) =>
      Math.max(...same.map(({ stepCount }) => stepCount)),
    );
    const accounted = counts.reduce((sum, count) => sum + count, bookings.length * input.steps);
    const paidSteps = new Set(payments.values().map(({ step }) => step)).size;
    if (paidSteps < bookings.length * input.steps) this.violation('balances-match-payments', order, what);
    // An operator whose `abandon` has failed knows that it must look.
    if (abandonment.unresolved === 0 && payments.size > accounted)
      this.violation('abandoned-payments-are-reported', order, `${what}, and ${accounted} are accounted for`);
  }
}
