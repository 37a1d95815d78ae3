// `rserpool/testing`: a pool for an application's own tests.
import { randomBytes } from 'node:crypto';
import { AsyncContext } from '@rserpool/transport';
import { connect } from './calls/client/connect.ts';
import type { ConnectOptions, Pool } from './calls/client/connect.ts';
import type { ServeOptions } from './calls/server/serve-options.ts';
import type { Checked, CheckedOptions, ContextOf } from './calls/server/serve-types.ts';
import { startServer } from './calls/server/serve.ts';
import { flag } from './options/check-options.ts';
import { compatibilityOf } from './options/environment.ts';
import type { PoolElement } from './server/pool-element.ts';
import { Registrar } from './registrar/registrar.ts';

/** Options of {@link testPool}: those of `serve`, and these. */
export interface TestPoolOptions<H = object, Context = never> extends ServeOptions<H, Context> {
  /** Each call of a session runs at another server than the one before, so whatever a move would lose is lost at once. Default false. */
  readonly moveAfterEachCall?: boolean | undefined;
  /**
   * Interrupts the handler after each step, before the result is recorded, as a crash would. So every step runs twice with the same key, and
   * the handler starts again each time. Default false.
   */
  readonly interruptSteps?: boolean | undefined;
  /** Options of the client. */
  readonly client?: ConnectOptions | undefined;
}

/** What a test can do to its pool. */
export interface TestControls {
  /** The pool's name and registrar, for further clients. */
  readonly testAddress: { readonly pool: string; readonly registrars: readonly string[] };
  /** Replaces all servers as if they had crashed, also in the middle of a call. */
  crashServers(): Promise<void>;
}

const name = 'test';

/**
 * Starts a registrar and two servers in this process, on free ports of loopback, and connects to them. `close` or `await using` ends all of it.
 * Each call with steps is replayed from its journal before it ends, and fails if the replay differs at any point.
 * @throws RSerPoolError as `serve`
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
