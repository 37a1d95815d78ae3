// A pool of accounts in named sessions, whose effects are counted outside of it.
import { randomUUID } from 'node:crypto';
import { type Call, CallError, type ConnectOptions, deleteSession } from 'rserpool/rpc';
import { servedPool } from '../calls-world.ts';
import type { ServerOptions } from '../calls-world.ts';
import { MemoryStore } from './memory-store.ts';

// oxlint-disable-next-line typescript/explicit-module-boundary-types -- its class is local
export async function accountPool(options: ServerOptions = {}) {
  /** Each run of a step, as its order and name, and its key. */
  const runs: { step: string; key: string }[] = [];
  const during: Partial<Record<string, (step: { key: string; signal: AbortSignal }) => unknown>> = {};

  class Account {
    orders: string[] = [];
    add(order: string): number {
      return this.orders.push(order);
    }
    async addSlowly(order: string, call: Call): Promise<number> {
      await during['addSlowly']?.({ key: '', signal: call.signal });
      return this.orders.push(order);
    }
    async pay(order: string, call: Call): Promise<string> {
      for (const name of ['charge', 'ship'])
        await call.step(name, async (step) => {
          runs.push({ step: `${order} ${name}`, key: step.key });
          await during[name]?.(step);
          return `receipt of ${order}`;
        });
      this.orders.push(order);
      return `paid ${order}`;
    }
    async *payAloud(order: string, call: Call): AsyncGenerator<string> {
      yield await this.pay(order, call);
    }
    /** Changes nothing if it is too large. */
    take(count: number): string[] | 'refused' {
      return count > this.orders.length ? 'refused' : this.orders.splice(0, count);
    }
    async collect(steps: number, call: Call): Promise<number> {
      let length = 0;
      for (let index = 0; index < steps; index++) {
        const text = await call.step(`part ${index}`, async (step) => {
          runs.push({ step: `part ${index}`, key: step.key });
          await during[`part ${index}`]?.(step);
          return 'x'.repeat(2_000);
        });
        length += text.length;
      }
      this.orders.push(`collected ${length}`);
      return length;
    }
    async *count(to: number): AsyncGenerator<number> {
      for (let number = 1; number <= to; number++)
        yield await Promise.resolve(this.orders.push(String(number)));
    }
    async *talk(words: number, call: Call): AsyncGenerator<number> {
      yield* call.stream('model', async function* () {
        for (let word = 0; word < words; word++) yield await Promise.resolve(word);
      });
      this.orders.push('talked');
    }
    clear(): void {
      this.orders = [];
    }
    read(): string[] {
      return this.orders;
    }
    forget(fails: boolean | undefined, call: Call): void {
      deleteSession(call);
      if (fails === true) throw new CallError('kept', 'The account is still needed.');
    }
    readKey(_: undefined, call: Call): string {
      return call.key;
    }
  }

  const world = await servedPool(Account, options);
  const store = new MemoryStore();
  const holder = (more?: ConnectOptions) => world.newClient({ store, ...more });
  const open = (more?: ConnectOptions, id = 'a1') => holder(more).session({ id });
  const keysOf = (step: string): number =>
    new Set(runs.filter((run) => run.step === step).map(({ key }) => key)).size;
  return { ...world, store, holder, open, runs, during, keysOf };
}

export class Ticket {
  id = randomUUID();
  read(): string {
    return this.id;
  }
}

/** Options of a client that signs in as this user. */
export function as(user: string): ConnectOptions {
  return { around: (call, next) => ((call.meta['user'] = user), next()) };
}
