import { check, listOf, text } from './check-options.ts';
import type { Checks } from './check-options.ts';

/** How this side sends where it has several network paths to a peer. */
export interface PathOptions {
  /**
   * Sends over all network paths to a peer at once, with `sctp-udp` and `sctp-raw`. The names choose the congestion control;
   * true means 'lia'. Default: one path at a time.
   */
  readonly multipath?: boolean | 'off' | 'lia' | 'cmt' | 'rp1' | 'rp2';
  /** Addresses or CIDR prefixes. A path from or to one of them gets data only while no other works. */
  readonly backupNetworks?: readonly string[];
}

const multipathValues: readonly unknown[] = [true, false, 'off', 'lia', 'cmt', 'rp1', 'rp2'];

export const pathChecks: Checks<PathOptions> = {
  multipath: check(`one of ${multipathValues.join(', ')}`, (value) => multipathValues.includes(value)),
  backupNetworks: listOf("networks like ['10.2.0.0/16']", text),
};
