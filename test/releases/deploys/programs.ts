// Each combination of a server, a client, an end of the session and a backlog is one program of the message API.
import type { PoolElement, Session } from 'rserpool';
import { servers } from './servers.ts';
import type { ServerContext } from './servers.ts';

export interface ClientKind {
  readonly resend?: true;
  /** The event whose listener sends the undelivered messages again. */
  readonly resendsOn?: 'disconnect' | 'failover';
  /** It sends one more row while its server is closing. */
  readonly sendsLate?: true;
}

export const clients = {
  default: {},
  'default-sending-late': { sendsLate: true },
  resend: { resend: true },
  'resend-sending-late': { resend: true, sendsLate: true },
  'disconnect-listener': { resendsOn: 'disconnect' },
  'failover-listener': { resendsOn: 'failover' },
} satisfies Record<string, ClientKind>;

interface Parties extends ServerContext {
  readonly server: PoolElement;
  readonly client: Session;
  /** Makes the server's current or next write throw. */
  readonly breakDatabase: () => void;
  /** From now on, the server's code has no effect. */
  readonly exit: () => void;
}

export interface Ending {
  readonly processingTimeoutMs?: number;
  run(parties: Parties): unknown;
}

const drainMs = 4_000;

function closeOnDrain({ server, session }: Parties): Promise<void> {
  session.on('drain', () => void session.close());
  return server.drain(drainMs);
}

/** A program is judged by its effects, so it goes on after a close that reports a loss. */
export function ignoreUndelivered(error: unknown): void {
  if ((error as { code?: unknown }).code !== 'undelivered') throw error;
}

export const endings = {
  drain: { run: ({ server }) => server.drain(drainMs) },
  'drain-and-exit': { run: ({ server, exit }) => server.drain(drainMs).then(exit) },
  'close-on-drain': { run: closeOnDrain },
  'save-on-drain': {
    run(parties) {
      parties.session.on('drain', parties.save);
      return closeOnDrain(parties);
    },
  },
  'no-processing-time': { processingTimeoutMs: 0, run: closeOnDrain },
  deregister: { run: ({ server }) => server.deregister(drainMs) },
  'server-closes': { processingTimeoutMs: 1_000, run: ({ session }) => session.close() },
  'server-throws': { run: ({ breakDatabase }) => breakDatabase() },
  crash: {
    run({ server, exit }) {
      exit();
      return server.abort();
    },
  },
  'client-leaves': { run: ({ client }) => client.failover() },
  'client-closes': { run: ({ client }) => client.close().catch(ignoreUndelivered) },
} satisfies Record<string, Ending>;

/**
 * What the first server has left to do when its session ends: nothing, work that fits into a drain, work that does not, or a write that
 * outlasts the session, in the middle of the rows or at either end.
 */
const backlogs = ['none', 'short', 'long', 'stuck', 'stuck-in-first', 'stuck-in-last'] as const;

export interface Program {
  readonly name: string;
  readonly server: keyof typeof servers;
  readonly client: keyof typeof clients;
  readonly ending: keyof typeof endings;
  readonly backlog: (typeof backlogs)[number];
}

const namesOf = <Table extends object>(table: Table): (keyof Table)[] =>
  Object.keys(table) as (keyof Table)[];

function isPossible({ server, client, ending, backlog }: Program): boolean {
  const { protocol, countsIn } = servers[server];
  const sendsLate = 'sendsLate' in clients[client];
  if (ending === 'server-throws' && backlog === 'none') return false; // no write is left to throw
  // A closed client can neither send nor ask for the state.
  if (ending === 'client-closes') return countsIn === 'database' && !sendsLate;
  return !sendsLate || (protocol !== 'job' && protocol !== 'requests');
}

export const programs: readonly Program[] = namesOf(servers)
  .flatMap((server) => namesOf(clients).map((client) => ({ server, client })))
  .flatMap((parts) => namesOf(endings).map((ending) => ({ ...parts, ending })))
  .flatMap((parts) => backlogs.map((backlog) => ({ ...parts, backlog })))
  .map((parts) => ({ ...parts, name: Object.values(parts).join('/') }))
  .filter(isPossible);
