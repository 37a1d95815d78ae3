// `rserpool/testing`: the released entry point for tests. It is frozen; new programs import `rserpool/rpc/testing`.
import { compatibilityOf, flag } from '@rserpool/pool/internal';
import { connect } from './calls/client/connect.ts';
import type { Pool } from './calls/client/client-types.ts';
import type { ConnectOptions } from './calls/client/connect.ts';
import type { ServeOptions } from './calls/server/serve-options.ts';
import type { Checked, CheckedOptions, ContextOf } from './calls/server/serve-types.ts';
import { releasedSetup, startServer } from './calls/server/serve.ts';
import { startTestPool } from './calls/test-pool.ts';
import type { TestControls } from './calls/test-pool.ts';

export type { TestControls };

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

/**
 * Starts a registrar and two servers in this process, and returns a client for them, by the rules of release 0.5.
 * @deprecated Import `testPool` from 'rserpool/rpc/testing', for services of 'rserpool/rpc'. This function keeps working;
 * docs/reference/older-entry-points.md has its rules and the migration.
 * @throws RSerPoolError for the same reasons as `serve`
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
  const testing = { movesSessions: moveAfterEachCall, interruptSteps };
  const { transport, log, policyModule } = given;
  return startTestPool(
    { compatibility, transport, log, policyModule },
    {
      serve(pool, defaults, registrars) {
        const setup = releasedSetup(pool, { ...defaults, ...given, compatibility, registrars });
        return startServer(pool, handlers, { ...setup, testing });
      },
      connect: (pool, defaults, registrars) => connect<H>(pool, { ...defaults, ...client, registrars }),
    },
  );
}
