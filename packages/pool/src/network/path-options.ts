import { check, listOf, text } from '../options/check-options.ts';
import type { Checks } from '../options/check-options.ts';

/** How this side sends where it has several network paths to a peer. */
export interface PathOptions {
  /**
   * Sends over all network paths to a peer at once, with `sctp-udp` and `sctp-raw`. The names choose the congestion control, and true means
   * 'lia' (RFC 6356). Any value but false and 'off' selects SCTP. Default: 'off', which uses one path at a time.
   */
  readonly multipath?: boolean | 'off' | 'lia' | 'cmt' | 'rp1' | 'rp2';
  /**
   * IP addresses or CIDR prefixes, such as those of a metered link. With `sctp-udp` and `sctp-raw`, a path from or to such an address gets
   * data only while no other path works. Setting it selects SCTP. Default: none.
   */
  readonly backupNetworks?: readonly string[];
}

const multipathValues: readonly unknown[] = [true, false, 'off', 'lia', 'cmt', 'rp1', 'rp2'];

export const pathChecks: Checks<PathOptions> = {
  multipath: check(`one of ${multipathValues.join(', ')}`, (value) => multipathValues.includes(value)),
  backupNetworks: listOf("networks like ['10.2.0.0/16']", text),
};
