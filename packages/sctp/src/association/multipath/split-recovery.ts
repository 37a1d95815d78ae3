import type { ControlBlock } from '../control-block.ts';
import type { OutboundChunk } from '../outbound-chunk.ts';
import type { Path } from '../path.ts';
import { isLaterTsn } from '../serial-number.ts';
import { roundTripMs } from './path-rates.ts';

/** The chunk that has been in flight on a path for the longest time. */
export function oldestInFlight(path: Path): OutboundChunk | undefined {
  const { sentChunks } = path;
  for (let chunk = sentChunks.first; chunk !== undefined; chunk = sentChunks.first) {
    if (chunk.state === 'in-flight' && chunk.path === path) return chunk;
    sentChunks.shift();
  }
  return undefined;
}

/** T3-rtx may run for a chunk that has moved to another path since. @returns how long those that are still here may take */
export function remainingTimeoutMs({ host, paths, parameters }: ControlBlock, path: Path): number {
  const oldest = oldestInFlight(path);
  return oldest === undefined ? 0 : oldest.sentAtMs + paths.timeoutMs(path, parameters) - host.nowMs();
}

export function isInFastRecovery(path: Path): boolean {
  return path.highestAckedPacket <= path.recoveryPacket;
}

/** Reduces the window of a chunk's path, once for all that was in flight with it. @returns whether it did */
export function reduceOnce({ path, packetNumber }: OutboundChunk, cutBytes?: number): boolean {
  if (packetNumber <= path.recoveryPacket) return false;
  path.recoveryPacket = path.packetNumber;
  path.reduction = undefined;
  path.congestion.lossReported(cutBytes);
  return true;
}

/**
 * A chunk on a much slower path that later data waits for, and that an idle path would have delivered long ago.
 * @param highestTsn that the peer has reported
 */
export function blockingChunk(
  { host, paths }: ControlBlock,
  idle: Path,
  highestTsn: number,
): OutboundChunk | undefined {
  for (const path of paths.all) {
    const chunk = path === idle ? undefined : oldestInFlight(path);
    if (chunk?.transmissions !== 1 || !isLaterTsn(highestTsn, chunk.tsn)) continue;
    if (host.nowMs() - chunk.sentAtMs > 2 * roundTripMs(idle)) return chunk;
  }
  return undefined;
}
