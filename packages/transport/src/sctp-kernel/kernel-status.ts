import type { PathState } from '@rserpool/sctp';
import type { IpAddress } from '@rserpool/wire';
import { encodeSocketAddress } from '../linux/socket-address.ts';
import type { KernelSocket } from './kernel-socket.ts';
import { SctpOption, pathStates, peerAddressInfoLayout, statusLayout } from './sctp-structures.ts';

/** The paths of an association, as the kernel sees them (RFC 6458 section 8.2.2). */
export interface KernelStatus {
  readonly primaryAddress: IpAddress | undefined;
  readonly paths: readonly KernelPathStatus[];
}

export interface KernelPathStatus {
  readonly address: IpAddress;
  /** 'potentially-failed' (RFC 7829) means that other paths are preferred, but this one is still used. */
  readonly state: PathState | 'potentially-failed';
}

/** @returns undefined if the association has ended */
export function kernelStatus(socket: KernelSocket, associationId: number): KernelStatus | undefined {
  if (readStatus(socket, associationId) === undefined) return undefined;
  const addresses = socket.peerAddresses(associationId);
  return {
    primaryAddress: addresses[0]?.address,
    paths: addresses.flatMap(({ address, port }) =>
      pathStatus(socket, associationId, address, encodeSocketAddress({ address, port })),
    ),
  };
}

/**
 * Returns the round-trip time of the primary path. The kernel does not say whether it has measured one, but before the first measurement, the
 * time is zero and the retransmission timeout has its initial value.
 * @returns undefined before the first measurement, or if the association has ended
 */
export function roundTripTimeMs(
  socket: KernelSocket,
  associationId: number,
  tickMs: number,
  rtoInitialMs: number,
): number | undefined {
  const status = readStatus(socket, associationId);
  if (status === undefined) return undefined;
  const ticks = statusLayout.read(status, 'smoothedRoundTripTicks');
  return ticks > 0 || statusLayout.read(status, 'rtoMs') !== rtoInitialMs ? ticks * tickMs : undefined;
}

function readStatus(socket: KernelSocket, associationId: number): Uint8Array | undefined {
  const answer = socket.getOption(
    SctpOption.status,
    statusLayout.encode({ statusAssociationId: associationId }),
  );
  return typeof answer === 'number' ? undefined : answer;
}

function pathStatus(
  socket: KernelSocket,
  associationId: number,
  address: IpAddress,
  encoded: Uint8Array | undefined,
): KernelPathStatus[] {
  const request = peerAddressInfoLayout.encode({ associationId });
  request.set(encoded ?? [], peerAddressInfoLayout.offsets.address);
  const info = socket.getOption(SctpOption.peerAddressInfo, request);
  if (typeof info === 'number') return [];
  return [{ address, state: pathStates[peerAddressInfoLayout.read(info, 'state')] ?? 'inactive' }];
}
