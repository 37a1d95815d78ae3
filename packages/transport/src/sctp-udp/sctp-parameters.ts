import type { EndpointLimits, ProtocolParameters } from '@rserpool/sctp';
import type { TransportLimits, TransportTiming } from '../limits.ts';

/** Ten times as many as any known RSerPool application uses. Peers can have fewer. */
export const streams = { outbound: 256, inbound: 1_024 } as const;

/** Even if `maxMessageBytes` is small, a peer must be able to start its next message before the previous one has been read. */
const leastReceiveWindowBytes = 128 * 1024;

/**
 * Derives SCTP's parameters from the timing of a transport. With the defaults of RFC 9260, it would take minutes to notice a dead peer. RSerPool
 * must notice it soon, to continue with another server.
 *
 * This matters if a machine or network fails. If only a process dies, its machine refuses packets, which is usually noticed sooner
 * (UdpLink.watch).
 *
 * The default timing leads to an RTO between 200 ms and 1 s, and a heartbeat every 4 s, which must be answered within a second. After six
 * unanswered transmissions in a row, the peer is lost. That takes 6 to 11 s for an idle association (with TCP, 10 to 14 s), and 4.4 s if
 * data is being sent. In the kernel it takes less if all of several paths fail. A path is inactive after three.
 */
export function protocolParametersOf(timing: TransportTiming): Partial<ProtocolParameters> {
  const { heartbeatIntervalMs, heartbeatTimeoutMs } = timing;
  const rtoMaxMs = Math.min(Math.max(heartbeatIntervalMs / 2, 100), 60_000);
  const rtoMinMs = Math.min(rtoMaxMs / 5, 1_000);
  const watches = heartbeatTimeoutMs > 0;
  return {
    rtoInitialMs: rtoMaxMs / 2,
    rtoMinMs,
    rtoMaxMs,
    sackDelayMs: Math.min(timing.acknowledgeDelayMs, rtoMinMs / 2),
    heartbeatIntervalMs: watches ? 2 * heartbeatIntervalMs : 0,
    quickFailover: true,
    pathMaxRetransmissions: 2,
    associationMaxRetransmissions: watches
      ? Math.min(Math.max(Math.round(heartbeatTimeoutMs / heartbeatIntervalMs), 2), 1_000)
      : 10,
    maxInitRetransmissions: 4,
  };
}

/** The same for our own stack, which keeps to those times with any number of paths, and lets the RTO follow a longer round trip. */
export function ownStackParametersOf(timing: TransportTiming): Partial<ProtocolParameters> {
  return { ...protocolParametersOf(timing), giveUpBy: 'time', tuning: 'internet', maxBurstPackets: 10 };
}

/** Derives SCTP's limits from those of a transport. */
export function endpointLimitsOf(limits: TransportLimits): Partial<EndpointLimits> {
  return {
    maxAssociations: limits.maxAssociationsPerEndpoint,
    maxStreams: streams.inbound,
    maxReceivedMessageBytes: limits.maxMessageBytes,
    maxSentMessageBytes: limits.maxMessageBytes,
    receiveWindowBytes: Math.max(limits.maxMessageBytes, leastReceiveWindowBytes),
    maxWindowBytes: limits.maxBufferedBytes / 2,
    highWaterBytes: limits.highWaterBytes,
    lowWaterBytes: limits.lowWaterBytes,
    maxSendBufferBytes: limits.maxBufferedBytes,
  };
}
