import type { Call, CallError, ConnectOptions, Pool } from '../src/index.ts';
import { servedPool } from './calls-world.ts';
import type { ServedPool, ServerOptions } from './calls-world.ts';

export const unavailable = (): Promise<never> => Promise.reject(new Error('status 503'));

interface OrderState {
  value: unknown;
}

type OrderBody = (call: Call, state: OrderState) => Promise<unknown>;

type OrderClass = new () => { run(input: unknown, call: Call): Promise<unknown>; view(): unknown };

interface ServedOrder extends ServedPool<OrderClass> {
  readonly order: ReturnType<Pool<OrderClass>['session']>;
}

/** A class whose method `run` has this body. */
function orderClassOf(body: OrderBody): OrderClass {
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
  const served = await servedPool(orderClassOf(body), options);
  const pool = served.newClient(client);
  return { ...served, pool, order: pool.session() };
}

export function errorOf(call: Promise<unknown>): Promise<CallError> {
  return call.then(
    (result) => Promise.reject(new Error(`expected an error, got ${String(result)}`)),
    (error: unknown) => error as CallError,
  );
}
