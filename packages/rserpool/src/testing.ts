// `rserpool/testing`: a pool for an application's own tests.
import { randomBytes } from 'node:crypto';
import { Registrar } from '@rserpool/pool';
import type { PoolElement } from '@rserpool/pool';
import { compatibilityOf, flag } from '@rserpool/pool/internal';
import { AsyncContext } from '@rserpool/transport';
import { connect } from './calls/client/connect.ts';
import type { ConnectOptions, Pool } from './calls/client/connect.ts';
import type { ServeOptions } from './calls/server/serve-options.ts';
import type { Checked, CheckedOptions, ContextOf } from './calls/server/serve-types.ts';
import { startServer } from './calls/server/serve.ts';

/** Options of {@link testPool}, which include those of `serve`. */
export interface TestPoolOptions<H = object, Context = never> extends ServeOptions<H, Context> {
  /** Moves each session to another server after every call, which exposes state that would not survive a failover. Default false. */
  readonly moveAfterEachCall?: boolean | undefined;
  /**
   * Interrupts the handler after each step, before the result is recorded, as a crash would. So every step runs twice with the same key, and
   * the handler starts again each time. Default false.
   */
  readonly interruptSteps?: boolean | undefined;
  /** Options for the `connect` of the returned client. */
  readonly client?: ConnectOptions | undefined;
}

/** The members that {@link testPool} adds to its client. */
export interface TestControls {
  /** The pool's name and its registrar's address, for connecting more clients. */
  readonly testAddress: {
    /** The first argument of `connect`. */
    readonly pool: string;
    /** The option `registrars` of `connect`. */
    readonly registrars: readonly string[];
  };
  /** Starts two new servers, and then aborts the old ones as if they had crashed. Sessions and running calls fail over. */
  crashServers(): Promise<void>;
}

const name = 'test';

/**
 * Starts a registrar and two servers in this process, on free loopback ports, and returns a client for them. `close` or `await using`
 * stops all of them.
 *
 * It checks that handlers are deterministic: each call with steps is replayed from its journal before it ends, and fails if the replay
 * differs. Run your tests a second time with `interruptSteps` to check that steps are idempotent, too.
 * @throws RSerPoolError for the same reasons as `serve`
 * @example
 * ```ts
 * import assert from 'node:assert/strict';
 * import { testPool } from 'rserpool/testing';
 *
 * class Counter {
 *   count = 0;
 *
 *   increment() {
 *     return ++this.count;
 *   }
 * }
 *
 * await using counters = await testPool(Counter, { strict: true, methods: ['increment'] });
 * const counter = counters.session();
 * await counter.increment();
 * await counters.crashServers();
 * assert.equal(await counter.increment(), 2);
 * ```
 */
export async function testPool<H extends object, Options = unknown, Schemas = unknown, Exact = unknown>(
  handlers: H & Checked<H, Schemas, Exact>,
  {
    moveAfterEachCall = false,
    interruptSteps = false,
    client,
    ...given
  }: CheckedOptions<TestPoolOptions<H, ContextOf<H>>, H, Options, Schemas, Exact> = {},
): Promise<Pool<H> & TestControls> {
  flag(moveAfterEachCall, 'moveAfterEachCall');
  flag(interruptSteps, 'interruptSteps');
  // Of the environment only the switch counts: a test must give a program the meaning that it has in production.
  const compatibility = compatibilityOf(given);
  const shared = { environment: false, compatibility, transport: given.transport, log: given.log };
  const policies = given.policyModule && [given.policyModule];
  const registrar = await Registrar.start({ ...shared, policies, asap: '127.0.0.1:0', enrp: '127.0.0.1:0' });
  const registrars = [registrar.asapAddress];
  const key = randomBytes(32).toString('hex');
  const options = {
    ...shared,
    key,
    signals: false,
    rebalanceIntervalMs: Infinity,
    ...given,
    compatibility,
    registrars,
  };
  const startupContext = AsyncContext.capture();
  const addServer = (): Promise<PoolElement> =>
    startServer(name, handlers, options, { movesSessions: moveAfterEachCall, interruptSteps });
  const servers: PoolElement[] = [];
  const abort = (count: number): Promise<unknown> =>
    Promise.all(servers.splice(0, count).map((server) => server.abort()));
  const crashServers = async (): Promise<void> => {
    for (let count = 0; count < 2; count++) servers.push(await startupContext.run(addServer));
    await abort(servers.length - 2);
  };
  let pool: Pool<H> | undefined;
  const close = async (): Promise<void> => {
    await pool?.close();
    await abort(servers.length);
    await registrar.stop();
  };
  try {
    await crashServers();
    pool = connect<H>(name, { ...shared, ...client, registrars });
  } catch (thrown) {
    await close();
    throw thrown;
  }
  const own = { testAddress: { pool: name, registrars }, crashServers, close, [Symbol.asyncDispose]: close };
  return new Proxy(pool, {
    get: (target, property): unknown => Reflect.get(Object.hasOwn(own, property) ? own : target, property),
  }) as Pool<H> & TestControls;
}
