// The set-ups of the folder above, on the deprecated entry points.
import { connect as connectPage } from 'rserpool/browser';
import type { Pool as Page } from 'rserpool/browser';
import { handler } from 'rserpool/handler';
import type { HandlerOptions } from 'rserpool/handler';
import { connect, serve } from '../../src/index.ts';
import type { ConnectOptions, Pool, ServeOptions } from '../../src/index.ts';
import { startPool } from '../calls-world.ts';
import type { RunningPool } from '../calls-world.ts';
import { orderClassOf, recordingLog } from '../step-support.ts';
import type { OrderBody, OrderClass } from '../step-support.ts';
import { App, startApp } from '../web-app.ts';
import type { WebApp } from '../web-app.ts';

type ServerOptions = ServeOptions<object, unknown>;
type ServedPool<H> = RunningPool<Pool<H>, ServerOptions, ConnectOptions>;

/** A registrar, a server and a client, which the end of the test stops. */
export function servedPool<H extends object>(
  handlers: H,
  options: ServerOptions = {},
): Promise<ServedPool<H>> {
  return startPool(
    (network, more) => serve<object>('Pool', handlers, { ...network, ...options, ...more }),
    (network, more) => connect<H>('Pool', { ...network, ...more }),
  );
}

interface ServedOrder extends ServedPool<OrderClass> {
  readonly order: ReturnType<Pool<OrderClass>['session']>;
  readonly logged: ReturnType<typeof recordingLog>['logged'];
}

/** Serves `orderClassOf(body)` with `strict`, and opens a session. */
export async function servedOrder(
  body: OrderBody,
  options: ServerOptions = {},
  client: ConnectOptions = {},
): Promise<ServedOrder> {
  const { log, logged } = recordingLog();
  const served = await servedPool(orderClassOf(body), {
    strict: true,
    methods: ['run', 'view'],
    log,
    ...options,
  });
  const pool = served.newClient({ timeoutMs: 60_000, silenceTimeoutMs: 60_000, ...client });
  return { ...served, pool, order: pool.session(), logged };
}

/** @param instances they take turns; Infinity for a new one with each request */
export function appOf<H extends object = typeof App>(
  instances = 2,
  more: Partial<HandlerOptions<object, unknown>> = {},
  service: object = App,
): WebApp<Page<H>> {
  return startApp(
    instances,
    (defaults) => handler(service, { ...defaults, ...more, methods: more.methods ?? defaults.methods }),
    connectPage<H>,
  );
}
