// The failures that every kind of client must cope with. All pools use round robin, so each working server has the same share.

export const hosts = { a: 8, b: 2, c: 2 } as const;
export type HostName = keyof typeof hosts;
export const hostNames = ['a', 'b', 'c'] as const;

/** A server's name is that of its host and a number, as in `a1`. */
export function serversOn(host: HostName): string[] {
  return Array.from({ length: hosts[host] }, (_, index) => `${host}${index + 1}`);
}

export const allServers = hostNames.flatMap(serversOn);

export function hostOf(server: string): HostName {
  const host = hostNames.find((name) => server.startsWith(name));
  if (host === undefined) throw new Error(`no host has the server '${server}'`);
  return host;
}

/** The faults of a virtual or a real network. */
export interface Site {
  kill(servers: readonly string[]): void;
  freeze(servers: readonly string[]): void;
  start(servers: readonly string[]): void;
  /** The host answers nobody. */
  unplug(host: HostName): void;
  /** Drops all packets between the clients and these hosts, whose servers stay registered. It replaces the earlier rules. */
  firewall(blocked: readonly HostName[]): void;
}

export interface Phase {
  readonly name: string;
  readonly change: (site: Site) => void;
  /** Requests are judged from this long after the change. */
  readonly settleMs: number;
  /** The number of working servers on each host. */
  readonly working: Readonly<Record<HostName, number>>;
}

/** Longer than a client avoids a failed server, and the attempt that may have been under way. */
const returnMs = 36_000;
/** The manual's promise for partitions. */
const partitionMs = 15_000;
const nobody = { a: 0, b: 0, c: 0 };

export const healthy: Phase = { name: 'healthy', change: () => undefined, settleMs: 3_000, working: hosts };
const reopened: Phase = {
  name: 'recovery',
  change: (site) => site.firewall([]),
  settleMs: returnMs,
  working: hosts,
};

/** Each row begins with {@link healthy}. */
export const failureTable: Readonly<Record<string, readonly Phase[]>> = {
  'crashed processes': [
    {
      name: 'two crashes',
      change: (site) => site.kill(['a1', 'a2']),
      settleMs: 2_000,
      working: { ...hosts, a: 6 },
    },
    {
      name: 'three more',
      change: (site) => site.kill(['a3', 'a4', 'a5']),
      settleMs: 2_000,
      working: { ...hosts, a: 3 },
    },
    {
      name: 'recovery',
      change: (site) => site.start(serversOn('a').slice(0, 5)),
      settleMs: 3_000,
      working: hosts,
    },
  ],
  'frozen processes': [
    {
      name: 'two are frozen',
      change: (site) => site.freeze(['a1', 'a2']),
      settleMs: partitionMs,
      working: { ...hosts, a: 6 },
    },
  ],
  'a silent host': [
    {
      name: 'unplugged',
      change: (site) => site.unplug('a'),
      settleMs: partitionMs,
      working: { ...hosts, a: 0 },
    },
  ],
  'a firewalled host': [
    {
      name: 'blocked',
      change: (site) => site.firewall(['a']),
      settleMs: partitionMs,
      working: { ...hosts, a: 0 },
    },
  ],
  'a firewalled zone': [
    {
      name: 'two hosts',
      change: (site) => site.firewall(['a', 'b']),
      settleMs: partitionMs,
      working: { ...nobody, c: 2 },
    },
    { name: 'all hosts', change: (site) => site.firewall(hostNames), settleMs: partitionMs, working: nobody },
    reopened,
  ],
  'an empty pool': [
    { name: 'all crash', change: (site) => site.kill(allServers), settleMs: 5_000, working: nobody },
    { name: 'recovery', change: (site) => site.start(allServers), settleMs: 3_000, working: hosts },
  ],
};
