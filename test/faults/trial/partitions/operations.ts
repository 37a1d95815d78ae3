// What the programs of the partition test tell their runner, as lines of JSON.

/**
 * The client's workloads, each of which makes one request at a time. `client` names the `PoolUser` or `connect` that it keeps for the whole run;
 * the others make a new one for every session.
 */
export const workloads = {
  'long session': { client: 'user' },
  'new sessions': { client: 'user' },
  'new users': { client: undefined },
  'long object': { client: 'ledgers' },
  'stateless calls': { client: 'echoes' },
  'new connects': { client: undefined },
} as const;

export type Workload = keyof typeof workloads;

/** A server's reply to an update. */
export interface Reply {
  readonly server: string;
  /** The numbers of all updates that the session's state includes, in order. */
  readonly updates: readonly number[];
}

/** A registrar's answer to a line of input, which it repeats as `event`. */
export interface Listing {
  /** For each pool, the addresses of its servers. */
  readonly addresses: readonly (readonly string[])[];
}

/** An update, together with the opening of its session if it is the first. */
export type Operation = {
  readonly workload: Workload;
  /** Counts the sessions of the workload. */
  readonly session: number;
  /** Counts the updates of the session, from 1. */
  readonly update: number;
  readonly fromMs: number;
  readonly toMs: number;
} & ({ readonly reply: Reply } | { readonly error: string });
