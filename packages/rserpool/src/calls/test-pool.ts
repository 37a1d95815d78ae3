// A registrar, two servers and a client in one process, for an application's own tests.
import { randomBytes } from 'node:crypto';
import { Registrar } from '@rserpool/pool';
import type { PoolElement } from '@rserpool/pool';
import type { OrUndefined } from '@rserpool/pool/internal';
import { AsyncContext } from '@rserpool/transport';
import type { Closable } from './client/client-types.ts';
import type { ServeOptions } from './server/serve-options.ts';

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

/** What the registrar, the servers and the client have in common. */
type SharedOptions = Pick<ServeOptions, 'compatibility' | 'transport' | 'log' | 'policyModule'>;

/** How an entry point starts the parts. The test's own options override the defaults, except for `registrars`. */
interface TestParts<Client> {
  serve(pool: string, defaults: object, registrars: string[]): Promise<PoolElement>;
  connect(pool: string, defaults: object, registrars: string[]): Client;
}

const name = 'test';

export async function startTestPool<Client extends Closable>(
  { compatibility, transport, log, policyModule }: OrUndefined<SharedOptions>,
  parts: TestParts<Client>,
): Promise<Client & TestControls> {
  const shared = { environment: false, transport, log };
  const policies = policyModule && [policyModule];
  const registrar = await Registrar.start({
    ...shared,
    compatibility,
    policies,
    asap: '127.0.0.1:0',
    enrp: '127.0.0.1:0',
  });
  const registrars = [registrar.asapAddress];
  const key = randomBytes(32).toString('hex');
  const defaults = { ...shared, key, signals: false, rebalanceIntervalMs: Infinity };
  const startupContext = AsyncContext.capture();
  const addServer = (): Promise<PoolElement> => parts.serve(name, defaults, registrars);
  const servers: PoolElement[] = [];
  const abort = (count: number): Promise<unknown> =>
    Promise.all(servers.splice(0, count).map((server) => server.abort()));
  const crashServers = async (): Promise<void> => {
    for (let count = 0; count < 2; count++) servers.push(await startupContext.run(addServer));
    await abort(servers.length - 2);
  };
  let pool: Client | undefined;
  const close = async (): Promise<void> => {
    await pool?.close();
    await abort(servers.length);
    await registrar.stop();
  };
  try {
    await crashServers();
    pool = parts.connect(name, shared, registrars);
  } catch (thrown) {
    await close();
    throw thrown;
  }
  const own = { testAddress: { pool: name, registrars }, crashServers, close, [Symbol.asyncDispose]: close };
  return new Proxy(pool, {
    get: (target, property): unknown => Reflect.get(Object.hasOwn(own, property) ? own : target, property),
  }) as Client & TestControls;
}
