// A registrar, two servers and a client in one process, for an application's own tests.
import { randomBytes } from 'node:crypto';
import { Registrar } from '@rserpool/pool';
import type { PoolElement } from '@rserpool/pool';
import { flag, plainObject } from '@rserpool/pool/internal';
import type { Checks } from '@rserpool/pool/internal';
import { AsyncContext } from '@rserpool/runtime';
import type { Pool } from '../client/client-types.ts';
import { connect } from '../client/connect.ts';
import type { ConnectOptions } from '../client/connect.ts';
import { checkEntryOptions } from '../calls/entry-options.ts';
import { storeCheck } from '../named/store.ts';
import type { Store } from '../named/store.ts';
import { serveChecks } from '../server/serve-options.ts';
import type { ServeOptions } from '../server/serve-options.ts';
import type {
  Checked,
  CheckedOptions,
  ContextOf,
  ServedApi,
  StrictlyChecked,
} from '../server/serve-types.ts';
import { startServer } from '../server/serve.ts';

/** The members that `testPool` adds to its client. */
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

/** What the option `schemaTypes` adds to the client's type. The first branch is for options of the type `any`. */
type SchemaClient<H, Options, Schemas> = 0 extends 1 & Options
  ? unknown
  : [Options] extends [{ readonly schemaTypes: true }]
    ? Pool<ServedApi<H, Options, Schemas>>
    : unknown;

/** Options of {@link testPool}, which include those of `serve`. */
export interface TestPoolOptions<H = object, Context = never> extends ServeOptions<H, Context> {
  /**
   * Interrupts the handler after each step, before the result is recorded, as a crash would. So every step runs twice with the same key, and
   * the handler starts again each time. Default false.
   */
  readonly interruptSteps?: boolean | undefined;
  /**
   * Lets the client's methods accept the input types of the schemas in `inputs`, besides the parameter types of the handlers. A test can
   * then leave out a field that has a default. It affects only types. Default false.
   */
  readonly schemaTypes?: boolean | undefined;
  /** The `store` of the returned client, for named sessions. Default: none. */
  readonly store?: Store | undefined;
  /** Options for the `connect` of the returned client. */
  readonly client?: ConnectOptions | undefined;
}

const poolName = 'test';

type AnyTestPoolOptions = TestPoolOptions<object, unknown>;

const testPoolChecks: Checks<AnyTestPoolOptions> = {
  ...serveChecks,
  interruptSteps: flag,
  schemaTypes: flag,
  store: storeCheck,
  client: plainObject,
};

/**
 * Starts a registrar and two servers in this process, on free loopback ports, and returns a client for them. `close` or `await using`
 * stops all of them.
 *
 * Each session moves to another server after every call, which exposes state that would not survive a failover.
 *
 * It also checks that handlers are deterministic: each call with steps is replayed from its journal before it ends, and fails if the replay
 * differs. Run your tests a second time with `interruptSteps` to check that steps are idempotent, too.
 * @throws RSerPoolError for the same reasons as `serve`
 * @example
 * ```ts
 * import assert from 'node:assert/strict';
 * import { testPool } from 'rserpool/rpc/testing';
 *
 * class Counter {
 *   count = 0;
 *
 *   increment() {
 *     return ++this.count;
 *   }
 * }
 *
 * await using counters = await testPool(Counter, { methods: ['increment'] });
 * const counter = counters.session();
 * await counter.increment();
 * await counters.crashServers();
 * assert.equal(await counter.increment(), 2);
 * ```
 */
export async function testPool<H extends object, Options = unknown, Schemas = unknown, Exact = unknown>(
  handlers: H & Checked<H, Schemas, Exact>,
  options: CheckedOptions<TestPoolOptions<H, ContextOf<H>>, H, Options, Schemas> &
    StrictlyChecked<Exact, Options>,
): Promise<SchemaClient<H, Options, Schemas> & Pool<H> & TestControls> {
  const {
    interruptSteps = false,
    store,
    client,
    ...given
  } = checkEntryOptions<AnyTestPoolOptions>('testPool', options, testPoolChecks, ['methods']);
  const { transport, log, policyModule } = given;
  const shared = { environment: false, ...(transport && { transport }), ...(log && { log }) };
  const policies = policyModule && [policyModule];
  const registrar = await Registrar.start({
    ...shared,
    policies,
    asap: '127.0.0.1:0',
    enrp: '127.0.0.1:0',
  });
  const registrars = [registrar.asapAddress];
  const key = randomBytes(32).toString('hex');
  const defaults = { ...shared, key, signals: false, rebalanceIntervalMs: Infinity };
  const startupContext = AsyncContext.capture();
  const addServer = (): Promise<PoolElement> =>
    startServer(poolName, handlers, { ...defaults, ...given, registrars }, { testing: { interruptSteps } });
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
    pool = connect<H>(poolName, { ...shared, store, ...client, registrars });
  } catch (thrown) {
    await close();
    throw thrown;
  }
  const own = {
    testAddress: { pool: poolName, registrars },
    crashServers,
    close,
    [Symbol.asyncDispose]: close,
  };
  return new Proxy(pool, {
    get: (target, property): unknown => Reflect.get(Object.hasOwn(own, property) ? own : target, property),
  }) as SchemaClient<H, Options, Schemas> & Pool<H> & TestControls;
}
