import { TransportError } from '@rserpool/pool-engine';
import { withinNetworks } from '@rserpool/runtime/networks';
import { multipathModes } from '@rserpool/sctp';
import type { MultipathMode } from '@rserpool/sctp';
import type { OwnSctpTransportOptions } from './own-sctp-transport.ts';

/** How this side sends where an association has several paths. */
export interface PathOptions {
  /** Sends over all paths at once; true means 'lia'. Default: one path at a time. */
  readonly multipath?: boolean | MultipathMode;
  /** Addresses or CIDR prefixes. A path from or to one of them gets data only while no other works. */
  readonly backupNetworks?: readonly string[];
}

/** @throws TransportError invalid-argument */
export function pathUseOf({
  multipath = false,
  backupNetworks = [],
}: PathOptions): Pick<OwnSctpTransportOptions, 'multipath' | 'isBackup'> {
  const mode = multipath === true ? 'lia' : multipath === false ? 'off' : multipath;
  if (!multipathModes.includes(mode))
    throw new TransportError(
      'invalid-argument',
      `multipath: expected true, false or one of ${multipathModes.join(', ')}, got '${mode}'`,
    );
  if (backupNetworks.length === 0) return { multipath: mode };
  const isBackup = withinNetworks(
    [backupNetworks].flat(),
    (problem) => new TransportError('invalid-argument', `backupNetworks: ${problem}`),
  );
  return { multipath: mode, isBackup };
}
