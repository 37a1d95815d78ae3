// What customers, webhooks and operators do to wallets.
import { codeOf } from '../../step-world/program.ts';
import type { Books } from '../books.ts';
import type { Answer, Client, Device, FoundCall } from '../deployment.ts';
import { StoreError } from '../faulty-store.ts';
import { passingCodes } from '../job-call.ts';
import type { CallError, CallOptions } from '../library.ts';
import type { Ledger, Order, Statement } from './ledger.ts';

const changeCodes = ['aborted', 'unfinished', 'state-conflict', 'answer-lost', 'duplicate-key'];
/** For a step that has failed, and a stream that was stopped before its first. */
const ownCodes = ['failed', 'withdrawn'];

/** An instance hears within this time that a page has left. */
const noticeMs = 15;

type Mood = 'patient' | 'fickle';

/** How often the people of a world close a wallet and abandon a call. */
export interface Customs {
  readonly wallets: readonly [string, ...string[]];
  readonly closes: number;
  readonly abandons: number;
}

/** A customer at a page, or a webhook and an operator in Node. */
export class Person {
  readonly device: Device;
  readonly #books: Books;
  readonly #ledger: Ledger;
  readonly #customs: Customs;
  readonly #sessions = new Map<string, Client>();

  constructor(books: Books, ledger: Ledger, customs: Customs, device: Device) {
    this.#books = books;
    this.#ledger = ledger;
    this.#customs = customs;
    this.device = device;
  }

  get process(): Device['process'] {
    return this.device.process;
  }

  get isPage(): boolean {
    return this.device.sweep === undefined;
  }

  /** Does one thing, which may fail. */
  async act(): Promise<void> {
    const { draw } = this.#books;
    const wallet = draw.oneOf(...this.#customs.wallets);
    const events = this.#ledger.orders.filter((order) => this.mayRedeliver(order));
    const event = draw.pick(draw.chance(0.7) ? events.slice(-5) : events);
    try {
      if (draw.chance(0.3)) await this.#lookAt(wallet);
      else if (draw.chance(0.03)) await this.device.sweep?.();
      else await this.#insist((draw.chance(0.3) ? event : undefined) ?? this.#drawOrder(wallet));
    } catch (thrown) {
      // A sweep passes on the failure of its listing.
      if (!(thrown instanceof StoreError) && !passingCodes.includes(codeOf(thrown))) throw thrown;
    }
  }

  mayRedeliver({ hasKey, method, wallet }: Order): boolean {
    return hasKey && this.#customs.wallets.includes(wallet) && !(this.isPage && method === 'chargeBack');
  }

  /** Calls the order's method once. @returns the call's error */
  async deliver(order: Order, mood: Mood): Promise<CallError | undefined> {
    const { method, input, hasKey } = order;
    order.callers.push(this.device.user);
    const key = hasKey && { key: `${input.note} event ${input.id}` };
    const error = await this.#await(order, mood, 'calls', (options) =>
      this.session(order.wallet).call(method, input, { ...options, ...key }),
    );
    if (error === undefined) return undefined;
    const isCut = mood === 'patient' && method === 'ask' && ['answer-lost', 'aborted'].includes(error.code);
    if (isCut && !this.#books.hasFaults)
      this.#ledger.violation('only-its-reader-stops-a-stream', order, error.message);
    // Nothing refuses a credit.
    if (input.cents > 0)
      void error.done.then((done) => done === true && this.#ledger.onOutcome(order, 'booked'));
    return error;
  }

  async readStatement(wallet: string): Promise<void> {
    this.#ledger.onStatement(wallet, (await this.session(wallet).call('statement', undefined)) as Statement);
  }

  /** A web server makes a new object for each request. */
  session(wallet: string): Client {
    if (this.#books.draw.chance(0.5)) this.#sessions.delete(wallet);
    return this.#sessions.getOrInsertComputed(wallet, (id) => this.device.session(id));
  }

  #drawOrder(wallet: string): Order {
    const { draw } = this.#books;
    if (draw.chance(this.#customs.closes))
      return this.#ledger.newOrder({ wallet, method: 'closeOut', hasKey: true }, { steps: 1 });
    const method = draw.oneOf<Order['method']>(
      'pay',
      'pay',
      'pay',
      'adjust',
      'adjust',
      this.isPage ? 'ask' : 'chargeBack',
    );
    const size = draw.chance(method === 'ask' ? 0.7 : 0.15)
      ? { steps: draw.integer(10, 30), receiptBytes: draw.oneOf(10, 2_000) }
      : { steps: draw.integer(1, 3) };
    const hasKey = method === 'adjust' || (method !== 'ask' && draw.chance(0.5));
    const cents = method === 'ask' ? 0 : draw.integer(-120, 100);
    return this.#ledger.newOrder({ wallet, method, hasKey }, { cents, ...(method !== 'adjust' && size) });
  }

  /** Without a key, only an interrupted payment is repeated, as its error advises. */
  async #insist(order: Order): Promise<void> {
    const { draw } = this.#books;
    order.repeater = this.process;
    for (let left = 4; left > 0; left--) {
      const error = await this.deliver(order, draw.chance(0.4) ? 'patient' : 'fickle');
      const mayRepeat = order.hasKey || (error?.unfinished === true && order.method !== 'ask');
      if (error === undefined || !mayRepeat || draw.chance(0.2)) return;
      const leftAtMs = this.#books.nowMs + (this.isPage ? noticeMs : 0);
      await this.process.sleep(draw.small(0, 3_000, 3));
      // Nothing can tell a holder that an answer will be lost which it stores for a waiting caller. Only a key helps then.
      if (!order.hasKey && (order.returnedAtMs ?? Infinity) <= leftAtMs) return;
    }
  }

  async #lookAt(wallet: string): Promise<void> {
    const { draw } = this.#books;
    const session = this.session(wallet);
    const found = await session.unfinished();
    if (found === undefined) return this.isPage ? this.#discard(session) : undefined;
    const order = this.#ledger.orderOf(found.input);
    if (this.isPage && order.method === 'chargeBack')
      this.#ledger.violation('pages-see-only-listed-methods', order, 'a page finds it');
    const isOrphan = !found.isRunning && order.repeater?.isDead === true && order.method !== 'ask';
    // The answer of `unfinished` may be old. Without a key, a call whose outcome is known would be a new one.
    if (isOrphan && draw.chance(0.5) && (order.hasKey || order.outcome === undefined))
      return this.#insist(order);
    if (found.isStopped && draw.chance(0.7))
      return this.isPage ? this.#discard(found) : found.abandon().then();
    if (this.isPage && draw.chance(0.3)) return this.#discard(draw.oneOf<FoundCall | Client>(found, session));
    if (!this.isPage && order.method !== 'closeOut' && draw.chance(this.#customs.abandons))
      return this.#abandon(order, found);
    await this.#await(order, 'fickle', 'resumes', (options) => found.resume(options));
  }

  /** The ledger does not hear of this, so it must have no effect on money. */
  async #discard(what: Pick<FoundCall, 'abandon'>): Promise<void> {
    this.#books.count('discards');
    await what.abandon().catch((thrown: unknown) => {
      if (codeOf(thrown) !== 'access-denied') throw thrown;
    });
  }

  async #abandon(order: Order, found: FoundCall): Promise<void> {
    const books = this.#books;
    const abandonment = (order.abandonment ??= { resolvedAtMs: Infinity, unresolved: 0 });
    abandonment.unresolved++;
    books.count('abandonments');
    this.#trace(order, 'abandons');
    await found.abandon();
    this.#trace(order, 'has abandoned');
    abandonment.unresolved--;
    abandonment.resolvedAtMs = Math.min(abandonment.resolvedAtMs, books.nowMs);
  }

  async #await(
    order: Order,
    mood: Mood,
    verb: string,
    begin: (options: CallOptions) => Answer,
  ): Promise<CallError | undefined> {
    const books = this.#books;
    const options = mood === 'patient' ? { timeoutMs: 90_000 } : this.#planImpatience(order);
    this.#trace(
      order,
      `${verb} ${JSON.stringify([order.wallet, order.method, order.hasKey, order.input, options])}`,
    );
    try {
      const answer = begin(options);
      const result = order.method === 'ask' ? (await Array.fromAsync(answer)).length : await answer;
      this.#trace(order, `gets ${String(result)}`);
      // A repeat without a key can meet the balance that the first call has left.
      if (result === 'booked' || (result === 'refused' && (order.hasKey || order.callers.length === 1)))
        this.#ledger.onOutcome(order, result);
      return undefined;
    } catch (thrown) {
      if (!(thrown instanceof Error && 'done' in thrown)) throw thrown;
      const code = codeOf(thrown);
      this.#trace(
        order,
        `${code}${(thrown as CallError).unfinished ? ', unfinished' : ''}: ${thrown.message}`,
      );
      books.count(`error ${code}`);
      if (![...passingCodes, ...changeCodes, ...ownCodes].includes(code))
        this.#ledger.violation('calls-fail-for-a-reason', order, `${code}: ${thrown.message}`);
      return thrown as CallError;
    }
  }

  #planImpatience(order: Order): CallOptions {
    const { draw } = this.#books;
    const afterMs = draw.small(1, 1_500, 3);
    if (draw.chance(0.3)) return { timeoutMs: afterMs };
    const stopper = new AbortController();
    this.process.setTimer(afterMs, () => {
      this.#trace(order, 'stops');
      stopper.abort();
    });
    return { signal: stopper.signal };
  }

  #trace(order: Order, text: string): void {
    this.#books.trace?.(`order ${order.input.id}: ${this.device.user} ${text}`);
  }
}
