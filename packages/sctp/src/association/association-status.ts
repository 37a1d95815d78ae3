import type { ControlBlock } from './control-block.ts';
import type { DataTransfer } from './data-transfer.ts';
import type { SendQueue } from './send-queue.ts';

/** RFC 9260 section 4. */
export type AssociationState =
  | 'closed'
  | 'cookie-wait'
  | 'cookie-echoed'
  | 'established'
  | 'shutdown-pending'
  | 'shutdown-sent'
  | 'shutdown-received'
  | 'shutdown-ack-sent';

/**
 * RFC 9260 section 11.1.8; `unconfirmed` until the peer has answered a HEARTBEAT there (section 5.4), and while the answers need the link of another
 * path.
 */
export type PathState = 'unconfirmed' | 'active' | 'inactive';

/** A change of a path (RFC 6458 section 6.1.2): a new state, or the peer has added an address, removed one, or asked us to use one as primary. */
export type PathChange = 'state' | 'added' | 'removed' | 'primary';

export interface PathStatus {
  /** The peer's address. */
  readonly address: string;
  readonly udpPort: number;
  /** Where packets on this path are sent from. */
  readonly localAddress: string;
  readonly state: PathState;
  readonly isPrimary: boolean;
  /** True if the path gets data only while no other path works. */
  readonly isBackup: boolean;
  /** True if the path is active, but gets no data until it answers again (RFC 7829). */
  readonly isPotentiallyFailed: boolean;
  /** User data, with retransmissions. */
  readonly sentBytes: number;
  readonly receivedBytes: number;
  /** Undefined before the first measurement. */
  readonly smoothedRoundTripTimeMs: number | undefined;
  readonly rtoMs: number;
  readonly congestionWindowBytes: number;
  readonly slowStartThresholdBytes: number;
  /** Sent on this path and not acknowledged. */
  readonly flightBytes: number;
  /** Unanswered transmissions in a row. */
  readonly errorCount: number;
  readonly maxPacketBytes: number;
}

/** RFC 9260 section 11.1.7. */
export interface AssociationStatus {
  readonly state: AssociationState;
  readonly peerWindowBytes: number;
  readonly outboundStreams: number;
  readonly inboundStreams: number;
  /** User bytes that wait to be sent or are in flight. */
  readonly unsentBytes: number;
  readonly unacknowledgedBytes: number;
  /** Received, but not yet delivered to the application. */
  readonly heldBytes: number;
  readonly paths: readonly PathStatus[];
  readonly counters: AssociationCounters;
}

export interface AssociationCounters {
  readonly packetsSent: number;
  readonly packetsReceived: number;
  readonly dataChunksSent: number;
  readonly dataChunksRetransmitted: number;
  readonly fastRetransmissions: number;
  readonly retransmissionTimeouts: number;
  readonly duplicatesReceived: number;
}

/** @param transfer undefined before the association is up */
export function statusOf(
  block: ControlBlock,
  { unsentBytes, bufferedBytes }: SendQueue,
  transfer: DataTransfer | undefined,
): AssociationStatus {
  const { state, paths, outboundStreams, inboundStreams, counters } = block;
  const primary = state === 'closed' ? undefined : paths.primary;
  return {
    state,
    peerWindowBytes: transfer?.transmitter.peerWindowBytes ?? 0,
    outboundStreams,
    inboundStreams,
    unsentBytes,
    unacknowledgedBytes: bufferedBytes - unsentBytes,
    heldBytes: transfer?.receiver.heldBytes ?? 0,
    paths: paths.all.map((path) => paths.statusOf(path, path === primary, block.parameters)),
    counters: counters.now(),
  };
}
