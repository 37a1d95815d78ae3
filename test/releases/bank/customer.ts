import { setTimeout as sleep } from 'node:timers/promises';
import { expect } from 'vitest';

export interface Habit {
  /** Where the idempotency keys come from. Only an order with a key or a token can be retried. */
  readonly by: 'key' | 'token' | 'session' | 'call';
  readonly method: 'pay' | 'stepping' | 'repeating';
}

interface Order extends Habit {
  readonly order: string;
  readonly count: number;
  readonly token?: string | undefined;
}

interface Outcome {
  readonly receipts?: string[];
  readonly orders?: number;
  readonly token?: string;
  readonly code?: string;
}

/** Rejects only if the front end is gone. */
async function send(port: number | undefined, order: Order): Promise<Outcome> {
  const response = await fetch(`http://127.0.0.1:${port}`, { method: 'POST', body: JSON.stringify(order) });
  return (await response.json()) as Outcome;
}

async function firstToken(port: number | undefined, { by }: Habit): Promise<string | undefined> {
  return (await send(port, { by, method: 'repeating', order: 'nothing', count: 0 })).token;
}

function receiptsFor({ order, count }: Order): string[] {
  return Array.from({ length: count }, (_, item) => `${order}/${item}`);
}

/** Orders again and again, at the front ends in turn, and retries what it can. */
export class Customer {
  readonly orders: Order[] = [];
  readonly #habit: Habit;
  readonly #ports: readonly number[];
  #turn = 0;

  constructor(habit: Habit, ports: readonly number[]) {
    this.#habit = habit;
    this.#ports = ports;
  }

  /** Rejects at the first failed call or wrong answer. */
  async shop(signal: AbortSignal): Promise<void> {
    const { by, method } = this.#habit;
    let token = await firstToken(this.#ports[0], this.#habit);
    for (let number = 0; !signal.aborted; number++) {
      const order = { by, method, token, order: `${by} ${method} ${number}`, count: 4 };
      if (by === 'key' || by === 'token') {
        await this.#insist(order);
        const outcome = await this.#insist(order);
        if (by === 'token') expect(outcome.orders).toBe(number + 2);
        token = outcome.token;
        // An order from half the run ago, when the processes had other versions.
        await this.#insist(this.orders[number >> 1] ?? order);
      } else if ((await this.#try(order)) === undefined) continue;
      this.orders.push(order);
    }
  }

  async #insist(order: Order): Promise<Outcome> {
    for (let attempt = 0; attempt < 100; attempt++) {
      const outcome = await this.#try(order);
      if (outcome !== undefined) return outcome;
    }
    throw new Error('no front end answers');
  }

  async #try(order: Order): Promise<Outcome | undefined> {
    const port = this.#ports[this.#turn++ % this.#ports.length];
    const outcome = await send(port, order).catch(() => sleep(20, undefined));
    if (outcome !== undefined) expect(outcome.receipts ?? outcome).toEqual(receiptsFor(order));
    return outcome;
  }
}
