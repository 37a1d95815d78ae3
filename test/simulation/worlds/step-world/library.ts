// What `serve` and `connect` put together, on the hosts of a virtual world.
import { CallScheduler, CallServer } from '@rserpool/rpc-engine';
import type { ServedSessionOptions } from '@rserpool/pool-engine';
import type { JournalCipher } from '@rserpool/rpc-engine';
import { ServedSession, plainCookies } from '@rserpool/pool-engine';
import type { Message } from '@rserpool/pool-engine';
import type { ElementService, ServiceContext, UserProcess } from '@rserpool/virtual-network';
import type { CallingPool } from '../../../../packages/rpc/src/client/calling-pool.ts';
import { Handlers } from '../../../../packages/rpc/src/server/handlers.ts';
import type { ServiceOptions } from '../../../../packages/rpc/src/server/serve-options.ts';
import { digest } from '../../../../packages/rpc/src/server/state-keys.ts';
import { journalCiphers } from '../../../../packages/rpc/src/steps/journal-ciphers.ts';
import type { Books } from './books.ts';
import { newCallClient } from '@rserpool/testkit';

export { CallError } from '../../../../packages/rpc/src/calls/call-error.ts';
export { removedStep, uninterrupted } from '../../../../packages/rpc/src/index.ts';
export type { Call, CallOptions } from 'rserpool/rpc';
export { sessionOf } from '../../../../packages/rpc/src/client/session-of.ts';
export { callByName, remoteObject, saveSession } from '../../../../packages/rpc/src/client/remote-object.ts';
export type { RemoteParts } from '../../../../packages/rpc/src/client/remote-object.ts';
export type { CallingPool };

export const drainTimeoutMs = 400;

/** What a world wants to know of a server. */
export interface ServerWatch {
  onSealed(segment: Uint8Array, data: Uint8Array): void;
  /** Called for each connection. The function that it returns must call `take` for each message. */
  readonly listen?: () => (message: Message, take: () => void) => void;
}

export function serviceOf(
  watch: ServerWatch,
  {
    host,
    poolHandle,
    seal,
    accepts,
    identity,
  }: ServiceContext & { readonly identity?: Pick<ServedSessionOptions, 'elementId' | 'steadyClock'> },
  handlers: object,
  options: ServiceOptions<object, unknown>,
): ElementService {
  const servers: CallServer[] = [];
  const ciphers = journalCiphers('pool', () => [new Uint8Array(32)]);
  const watched = (cipher: JournalCipher): JournalCipher => ({
    open: (segment, previous) => cipher.open(segment, previous),
    seal(data, previous) {
      const segment = cipher.seal(data, previous);
      watch.onSealed(segment, data);
      return segment;
    },
  });
  const parts = {
    host,
    digest,
    service: new Handlers('pool', handlers, options, () => undefined),
    scheduler: new CallScheduler(host),
    sealing: {
      poolHandle,
      keys: [{ fingerprint: 'only', seal }] as const,
      wallClockMs: () => host.nowMs(),
      maxTokenAgeMs: Infinity,
    },
    ciphers: {
      ...ciphers,
      ofSecret: (secret: string) => watched(ciphers.ofSecret(secret)),
      ofCall(name: string) {
        const cipher = ciphers.ofCall(name);
        return typeof cipher === 'string' ? cipher : watched(cipher);
      },
    },
  };
  return {
    sessionCount: 0,
    accept: (association) =>
      new ServedSession(association, { host, poolHandle, seal: plainCookies, ...identity }, (session) => {
        if (!accepts()) session.reject();
        const server = new CallServer(session, parts);
        const [take, hear] = [server.onMessage.bind(server), watch.listen?.()];
        if (hear !== undefined) server.onMessage = (message) => hear(message, () => take(message));
        servers.push(server);
        return server;
      }),
    handOverAll() {
      for (const server of servers) server.leave(drainTimeoutMs / 2);
    },
  };
}

export function poolOf(books: Books, user: UserProcess, name: string): CallingPool {
  const onFailover = (): void => void books.count('failovers');
  const pool: Partial<Record<keyof CallingPool, unknown>> = {
    name,
    host: user.host,
    timers: globalThis, // `runUntil` makes them virtual
    timeoutMs: 3_000,
    waitingHooks: new Set(),
    client: newCallClient(user, name, { silenceTimeoutMs: 600, connectTimeoutMs: 400, onFailover }),
    obstacleOf: () => 'a fault',
  };
  return pool as CallingPool; // the rest of it opens sockets
}
