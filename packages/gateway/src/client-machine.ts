import { isLoopback } from '@rserpool/pool-engine';
import { type Log, NodeHost, silent } from '@rserpool/pool';

const host = new NodeHost(silent);
/** The pools that each log has named. */
const reported = new WeakMap<Log, Set<string>>();

/**
 * Whether a client runs on this machine. It may have come by a network address.
 * @param address as a socket reports it; undefined for a Unix socket, and for one that has closed
 */
export function isOnThisMachine(address: string | undefined): boolean {
  const plain = address?.replace(/^::ffff:(?=\d+\.)/, '');
  return plain === undefined || isLoopback(plain) || host.ownAddresses().includes(plain);
}

/** Says once for each pool why other machines do not get all its servers. */
export function reportWithheld(log: Log, pool: string): void {
  const pools = reported.get(log) ?? new Set();
  if (!pools.has(pool))
    log('warn', 'server withheld from another machine', { text: 'it listens only on loopback', pool });
  reported.set(log, pools.add(pool));
}
