import { HeldBudget } from '@rserpool/rpc-engine';
import type { MeasuredMemory } from '@rserpool/rpc-engine';
import { onTestFinished } from 'vitest';
import { connect } from '../src/browser.ts';
import { handler } from '../src/handler.ts';
import { silent } from '../src/index.ts';
import type { Pool } from '../src/index.ts';
import { heapBudgets } from '../src/server/heap-budgets.ts';
import { key, servedPool } from './calls-world.ts';
import type { ServerOptions } from './calls-world.ts';

type FakeMemory = { -readonly [Name in keyof MeasuredMemory]: MeasuredMemory[Name] };
type Options = Pick<ServerOptions, 'context'> & { readonly methods: string[] };
type ClientOf = <H extends object>(handlers: H, options: Options) => Promise<Pool<H>>;

/** A Node client of `serve`, and a browser client of `handler`. */
export const clients: readonly (readonly [string, ClientOf])[] = [
  ['Node', async (handlers, options) => (await servedPool(handlers, options)).pool],
  [
    'browser',
    <H extends object>(handlers: H, options: Options) => {
      const route = handler<object>(handlers, { pool: 'pool', key, log: silent, ...options });
      const client = connect('http://localhost/pool', {
        timeoutMs: 60_000,
        silenceTimeoutMs: 60_000,
        fetch: (url, init) => route(new Request(url, init)),
      });
      onTestFinished(() => client.close());
      return Promise.resolve(client as unknown as Pool<H>);
    },
  ],
];

/** Gives the servers that the test starts from now on a budget of this size, and a heap whose measurements the test sets. */
export function smallBudget(limitBytes: number): { budget: HeldBudget; memory: FakeMemory } {
  const memory: FakeMemory = {
    level: 'roomy',
    bufferBytes: 0,
  };
  const budgets = heapBudgets();
  const { held } = budgets;
  const budget = new HeldBudget(limitBytes, () => memory);
  Object.assign(budgets, { held: budget });
  onTestFinished(() => void Object.assign(budgets, { held }));
  return { budget, memory };
}
