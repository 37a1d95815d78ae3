import type { Call, CallError, ConnectOptions, Log, Pool } from '../src/rpc/index.ts';
import { servedPool } from './calls-world.ts';
import type { ServedPool, ServerOptions } from './calls-world.ts';

type Fields = Readonly<Record<string, unknown>>;

export const unavailable = (): Promise<never> => Promise.reject(new Error('status 503'));

export function recordingLog(): { log: Log; logged: (event: string) => Fields[] } {
  const entries: Fields[] = [];
  return {
    log: (level, event, fields) => void entries.push({ ...fields, level, event }),
    logged: (event) => entries.filter((entry) => entry['event'] === event),
  };
}

export interface OrderState {
  value: unknown;
}

export type OrderBody = (call: Call, state: OrderState) => Promise<unknown>;

export type OrderClass = new () => { run(input: unknown, call: Call): Promise<unknown>; view(): unknown };

interface ServedOrder extends ServedPool<OrderClass> {
  readonly order: ReturnType<Pool<OrderClass>['session']>;
  readonly logged: (event: string) => Fields[];
}

/** A class whose method `run` has this body. */
export function orderClassOf(body: OrderBody): OrderClass {
  return class Order {
    value: unknown = 0;
    run(_: unknown, call: Call): Promise<unknown> {
      return body(call, this);
    }
    view(): unknown {
      return this.value;
    }
  };
}

/** Serves `orderClassOf(body)`, and opens a session. */
export async function servedOrder(
  body: OrderBody,
  options: ServerOptions = {},
  client: ConnectOptions = {},
): Promise<ServedOrder> {
  const { log, logged } = recordingLog();
  const served = await servedPool(orderClassOf(body), { log, ...options });
  const pool = served.newClient({ timeoutMs: 60_000, silenceTimeoutMs: 60_000, ...client });
  return { ...served, pool, order: pool.session(), logged };
}

export function errorOf(call: Promise<unknown>): Promise<CallError> {
  return call.then(
    (result) => Promise.reject(new Error(`expected an error, got ${String(result)}`)),
    (error: unknown) => error as CallError,
  );
}
