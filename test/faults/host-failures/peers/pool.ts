// Members and clients of pools, for a job. Servers answer with the id of their job.
import assert from 'node:assert/strict';
import { PoolElement, PoolUser } from 'rserpool';
import type { PoolElementOptions, PoolElementParameter } from 'rserpool';
import { serve } from 'rserpool/rpc';
import type { Job } from '../job.ts';
import { pool } from '../row.ts';

/** @param register such as `servePingPong` */
export async function startElement(
  job: Job,
  register: (options: Job['network'] & { pool: string; timeoutMs: number }) => Promise<PoolElement>,
): Promise<PoolElement> {
  const element = await job.retry('the registration of a new server', () =>
    register({ ...job.network, pool, timeoutMs: 10_000 }),
  );
  job.defer(() => element.abort());
  return element;
}

export function joinPool(job: Job, options: Partial<PoolElementOptions>): Promise<PoolElement> {
  return startElement(job, (shared) => PoolElement.register({ ...shared, ...options }));
}

export function startMessageServer(
  job: Job,
  options: Partial<PoolElementOptions> = {},
): Promise<PoolElement> {
  return joinPool(job, {
    ...options,
    commits: false,
    async serve(session) {
      for await (const message of session) await session.send(`${job.id} got ${message.text()}`);
    },
  });
}

/** Serves a class with the method `who`. */
export async function startCallServer(job: Job): Promise<void> {
  class Named {
    who(): string {
      return job.id;
    }
  }
  const server = await job.retry('the registration of a new server', () =>
    serve(pool, Named, { ...job.network, methods: ['who'], timeoutMs: 10_000 }),
  );
  job.defer(() => server.abort());
}

/** Each use has a new client, which has neither a cache nor a connection. */
export async function withUser<T>(job: Job, use: (user: PoolUser) => Promise<T>): Promise<T> {
  const user = new PoolUser(job.network);
  try {
    return await use(user);
  } finally {
    void user.close();
  }
}

/** Sends one message in a new session, and returns the reply. */
export function request(job: Job, text: string, signal: AbortSignal): Promise<string> {
  return withUser(job, async (user) => {
    const session = await user.openSession(pool, { commits: false, signal, maxDeliveryAttempts: 1 });
    return (await session.request(text, { signal })).text();
  });
}

/** What the registrar lists for the program, if that is a member of the pool. */
export async function resolveProgram(job: Job, signal: AbortSignal): Promise<PoolElementParameter> {
  const [server] = await withUser(job, (user) => user.resolve(pool, { signal }));
  assert(server !== undefined);
  return server;
}

/** Where the registrar sends the clients of the program's server. */
export function addressOf({ userTransport }: PoolElementParameter): { host: string; port: number } {
  assert('addresses' in userTransport, 'the server has no IP address');
  return { host: userTransport.addresses[0] ?? '', port: userTransport.port };
}
