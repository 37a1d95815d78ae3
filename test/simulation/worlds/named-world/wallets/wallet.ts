// The class that the servers of a wallet world have. It is written as the manual advises, and knows nothing of faults.
import type { VirtualProcess } from '../../virtual-processes.ts';
import { privateText } from '../books.ts';
import type { Books } from '../books.ts';
import type { Application } from '../deployment.ts';
import { node } from '../library.ts';
import type { Call, Step } from '../library.ts';
import type { Booking, Ledger, OrderInput, Statement } from './ledger.ts';

const pageMethods = ['statement', 'pay', 'adjust', 'closeOut', 'ask', 'annotate'];

type UserCall = Call & { payer?: string };

/** All users share the wallets, and a hook says who calls. */
export function walletApplication(books: Books, ledger: Ledger): Application {
  const around = (call: UserCall, next: () => Promise<unknown>): Promise<unknown> => {
    call.payer = call.meta['user'] ?? call.meta['http.authorization'] ?? '';
    return next();
  };
  return {
    newClass: (process) => walletClass(books, ledger, process),
    options: { methods: [...pageMethods, 'chargeBack'], owner: () => 'family', around },
    forPages: { methods: pageMethods, abandonable: ['ask'] },
  };
}

function walletClass(books: Books, ledger: Ledger, process: VirtualProcess): object {
  const { draw } = books;
  /** The provider is slow, and for a third of the orders unreliable, both before and after it has paid. */
  const pay = (input: OrderInput, step: number, call: UserCall, statement?: Statement): Promise<string> => {
    const order = ledger.orderOf(input);
    const attempt = async ({ key }: Step): Promise<string> => {
      const failureShare = books.phase === 'disturbed' && input.id % 3 === 0 ? 0.7 / input.steps : 0;
      books.trace?.(
        `order ${input.id}: ${process.address} starts step ${step} for ${call.payer} with ${key}`,
      );
      ledger.onAttempt(order, step);
      if (draw.chance(failureShare)) throw new Error('connection refused');
      ledger.onPayment(order, step, key, call.payer ?? '');
      if (statement !== undefined) ledger.onStatement(key, statement);
      const maxMs = draw.chance(0.01) ? 6_500 : 600 / input.steps;
      if (books.phase !== 'calm') await process.sleep(draw.small(0, maxMs, 3));
      if (draw.chance(failureShare)) throw new Error('connection reset');
      return privateText.padEnd(input.receiptBytes);
    };
    return call.step(`payment ${step}`, attempt, { retries: 2 });
  };

  return class Wallet {
    cents = 0;
    bookings: Booking[] = [];
    notes = ' '.repeat(books.paddingBytes.state);

    statement(): Statement {
      return { cents: this.cents, bookings: this.bookings };
    }

    annotate(sizeBytes: number): void {
      this.notes = ' '.repeat(sizeBytes);
    }

    /** A refusal changes nothing. */
    adjust({ id, cents, steps }: OrderInput, call: UserCall): string {
      const total = cents * Math.max(1, steps);
      if (this.cents + total < 0) return 'refused';
      this.cents += total;
      this.bookings.push([id, call.payer ?? '', total]);
      return 'booked';
    }

    async pay(input: OrderInput, call: Call): Promise<string> {
      if (this.adjust(input, call) === 'refused') return 'refused';
      for (let step = 0; step < input.steps; step++) await pay(input, step, call);
      ledger.orderOf(input).returnedAtMs = books.nowMs;
      return 'booked';
    }

    chargeBack(input: OrderInput, call: Call): Promise<string> {
      return this.pay(input, call);
    }

    /** Pays out the balance, and leaves the last statement with the provider. */
    async closeOut(input: OrderInput, call: Call): Promise<string> {
      this.adjust({ ...input, cents: -this.cents }, call);
      await pay(input, 0, call, this.statement());
      node.deleteSession(call);
      return 'booked';
    }

    async *ask(input: OrderInput, call: Call): AsyncGenerator<string> {
      yield* call.stream('answer', async function* ({ parts }) {
        for (let at = parts.length; at < input.steps; at++) {
          await process.sleep(60);
          yield `${at}`.padEnd(input.receiptBytes);
        }
      });
      this.adjust(input, call);
    }
  };
}
