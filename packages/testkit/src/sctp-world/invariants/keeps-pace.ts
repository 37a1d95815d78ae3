import type { ProtocolParameters } from '@rserpool/sctp';

export interface PathSpeed {
  readonly roundTripMs: number;
  readonly bytesPerSecond: number;
}

/** What a sender can know about its path. */
export type WindowHistory =
  /** It may have to begin with slow start. */
  | 'cold'
  /** It has just sent a message of this size. */
  | 'warm'
  /** The path has just changed, so timeouts may be spurious. */
  | 'surprised';

const chunkBytes = 1_200;
const tcpInitialWindowBytes = 14_600;
const delayedSackMs = 50;

/** The time within which a message must be answered on a path without loss: the round trips of a model of TCP, and the time to send it. */
export function allowedMs(
  sizeBytes: number,
  { roundTripMs, bytesPerSecond }: PathSpeed,
  history: WindowHistory,
  { tuning }: Partial<ProtocolParameters>,
): number {
  const sendingMs = (1_000 * (sizeBytes + 4 * chunkBytes)) / bytesPerSecond;
  const turnMs = roundTripMs + delayedSackMs;
  // RFC 9260 undoes no timeout. It may repeat a whole message, and its window then grows by one packet in each round trip.
  if (tuning === 'rfc9260') return (6 + 2 * Math.sqrt(sizeBytes / chunkBytes)) * turnMs + 3 * sendingMs;
  const slowStart = Math.ceil(Math.log2(1 + sizeBytes / tcpInitialWindowBytes));
  if (history === 'surprised') return (slowStart + 3) * turnMs + 2.2 * sendingMs;
  return (history === 'warm' ? 2.5 : slowStart + 1) * turnMs + 1.1 * sendingMs;
}
