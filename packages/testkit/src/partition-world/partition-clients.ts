// Clients with the library's default timeouts, which keep using a pool and report what has failed.
import { encodeValue } from '@rserpool/rpc-engine';
import type { CallClient } from '@rserpool/rpc-engine';
import { poolHandle } from '@rserpool/wire';
import type {
  ElementService,
  NumberedRequests,
  PoolWorld,
  ServiceContext,
  UserProcess,
  UserProcessOptions,
} from '@rserpool/virtual-network';
import { CallLedger } from '../call-world/call-ledger.ts';
import { CountingCalls, noCallCounts } from '../call-world/counting-calls.ts';
import { newCallClient } from '../call-world/new-call-client.ts';

export const pool = poolHandle('pool');

const openTimeoutMs = 5_000;
const requestTimeoutMs = 30_000;
const callTimeoutMs = 10_000;
const callSilenceMs = 5_000;

/** One way to use a pool. It calls back once, with a text if it has failed. */
export type Use = (onEnd: (failure?: string) => void) => void;

export interface PartitionClient {
  readonly uses: readonly Use[];
  /** Identifiers of the servers to which the client has an open connection. */
  connectedTo(): readonly number[];
}

export interface ClientKind {
  readonly options: Partial<UserProcessOptions>;
  start(user: UserProcess): PartitionClient;
}

export const clientKinds: Readonly<Record<'sessions' | 'calls', readonly ClientKind[]>> = {
  sessions: [
    { options: {}, start: sessionClient },
    { options: { subscribe: true, items: Infinity }, start: sessionClient },
    { options: {}, start: (user) => ({ uses: [newSession(user)], connectedTo: () => [] }) },
  ],
  calls: [
    { options: { staleCacheMs: 1_000 }, start: callClient },
    {
      options: { staleCacheMs: 1_000 },
      start: (user) => ({ uses: [firstCall(user)], connectedTo: () => [] }),
    },
  ],
};

/** The service for the clients that make calls. @param invitesComparison clients may prefer another server to the policy's choice */
export function statelessCalls(
  world: PoolWorld,
  invitesComparison: boolean,
): (context: ServiceContext) => ElementService {
  return (context) =>
    new CountingCalls(context, {
      ledger: new CallLedger(world),
      counts: noCallCounts(),
      hasState: false,
      isNewer: false,
      invitesComparison,
      isFull: false,
      isBroken: () => false,
      kill: () => undefined,
    });
}

/** Keeps one session open, and opens further ones. */
function sessionClient(user: UserProcess): PartitionClient {
  const lasting = user.openSession(pool);
  return {
    uses: [request(user, lasting), newSession(user)],
    connectedTo: () => {
      const { element } = lasting.session.state;
      return element === undefined ? [] : [element.elementId];
    },
  };
}

function request(user: UserProcess, application: NumberedRequests): Use {
  return (onEnd) => {
    const deadlineMs = user.host.nowMs() + requestTimeoutMs;
    application.ask();
    const look = (): void => {
      if (application.openRequests.size === 0) onEnd();
      else if (user.host.nowMs() >= deadlineMs) onEnd('a request has timed out');
      else user.host.setTimer(500, look);
    };
    user.host.setTimer(500, look);
  };
}

/** As `openSession` does: it fails at once for an unknown pool, and otherwise after its timeout. */
function newSession(user: UserProcess): Use {
  return (onEnd) => {
    user.engine.select(pool, (selection) => {
      if (!selection.ok && selection.reason === 'unknown-pool') return onEnd('the pool is unknown');
      const { session } = user.openSession(pool, { openTimeoutMs });
      user.host.setTimer(openTimeoutMs, () => {
        session.useBackup();
        const { phase, failovers } = session.state;
        session.close();
        onEnd(phase === 'open' || failovers > 0 ? undefined : 'a new session has found no server');
      });
    });
  };
}

function callClient(user: UserProcess): PartitionClient {
  const client = newCallClient(user, pool, { silenceTimeoutMs: callSilenceMs });
  return {
    uses: [call(user, client)],
    connectedTo: () =>
      [...client.links.usable].flatMap(([elementId, { isReady }]) => (isReady ? elementId : [])),
  };
}

/** The first call of a client, which has no connections yet. */
function firstCall(user: UserProcess): Use {
  return (onEnd) => {
    const client = newCallClient(user, pool, { silenceTimeoutMs: callSilenceMs });
    call(
      user,
      client,
    )((failure) => {
      user.host.setTimer(0, () => client.close(() => undefined));
      onEnd(failure);
    });
  };
}

function call(user: UserProcess, client: CallClient): Use {
  return (onEnd) => {
    const order = {
      method: 'get',
      input: encodeValue(0),
      meta: { token: `${user.name}/${user.host.nowMs()}` },
    };
    const timer = user.host.setTimer(callTimeoutMs, () => made.cancel());
    const made = client.call(order, {
      onItem: () => undefined,
      onLost: () => undefined,
      onEnd: (outcome) => {
        timer.cancel();
        onEnd('failure' in outcome ? `a call has failed with ${outcome.failure.code}` : undefined);
      },
    });
  };
}
