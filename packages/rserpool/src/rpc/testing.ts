// `rserpool/rpc/testing`: a pool for an application's own tests.
import { flag, noCompatibility, plainObject } from '@rserpool/pool/internal';
import type { Checks } from '@rserpool/pool/internal';
import type {
  Checked,
  CheckedOptions,
  ContextOf,
  ServedApi,
  StrictlyChecked,
} from '../calls/server/serve-types.ts';
import { startServer } from '../calls/server/serve.ts';
import { startTestPool } from '../calls/test-pool.ts';
import type { TestControls } from '../calls/test-pool.ts';
import type { Pool } from '../calls/client/client-types.ts';
import { connect } from '../calls/client/connect.ts';
import type { ConnectOptions } from '../calls/client/connect.ts';
import { checkEntryOptions } from '../calls/entry-options.ts';
import type { WithoutDroppedOptions } from '../calls/entry-options.ts';
import { serveChecks, setupOf } from './serve.ts';
import type { ServeOptions } from './serve.ts';

export type { TestControls };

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
  /** Options for the `connect` of the returned client. */
  readonly client?: ConnectOptions | undefined;
}

type AnyTestPoolOptions = TestPoolOptions<object, unknown>;

const testPoolChecks: Checks<AnyTestPoolOptions> = {
  ...serveChecks,
  interruptSteps: flag,
  schemaTypes: flag,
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
  options: CheckedOptions<TestPoolOptions<H, ContextOf<H>>, H, Options, Schemas, Exact> &
    StrictlyChecked<Exact, Options> &
    WithoutDroppedOptions,
): Promise<SchemaClient<H, Options, Schemas> & Pool<H> & TestControls> {
  const {
    interruptSteps = false,
    client,
    ...given
  } = checkEntryOptions<AnyTestPoolOptions>('testPool', options, testPoolChecks, ['methods']);
  const testing = { movesSessions: true, interruptSteps };
  return startTestPool(
    { ...given, compatibility: noCompatibility },
    {
      serve: (pool, defaults, registrars) =>
        startServer(pool, handlers, { ...setupOf({ ...defaults, ...given, registrars }), testing }),
      connect: (pool, defaults, registrars) =>
        connect<H>(pool, { ...defaults, ...client, registrars }) as SchemaClient<H, Options, Schemas> &
          Pool<H>,
    },
  );
}
