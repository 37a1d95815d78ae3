// Coupled congestion control: where paths share a bottleneck, they should together take no more than a single flow.
import type { ControlBlock } from '../control-block.ts';
import type { Path } from '../path.ts';
import { bytesPerMs, roundTripMs } from './path-rates.ts';

/** The part of the usual growth of its window that a path gets. */
export function growthShare(block: ControlBlock, path: Path): number {
  switch (block.parameters.multipath) {
    case 'lia':
      return linkedIncrease(poolOf(block, path), path);
    case 'rp1':
      return thresholdBytes(path) / sum(poolOf(block, path), thresholdBytes);
    case 'rp2':
      return bytesPerMs(path) / sum(poolOf(block, path), bytesPerMs);
    default:
      return 1;
  }
}

/** What a loss takes from the window of a path. CMT/RP halves the whole association: its windows (v1), or its rate (v2). */
export function cutBytes(block: ControlBlock, path: Path): number {
  switch (block.parameters.multipath) {
    case 'rp1':
      return sum(poolOf(block, path), ({ congestion }) => congestion.windowBytes) / 2;
    case 'rp2':
      return (sum(poolOf(block, path), bytesPerMs) * roundTripMs(path)) / 2;
    default:
      return path.congestion.windowBytes / 2;
  }
}

/** RFC 6356, for one round trip: alpha * cwnd / cwnd_total, at most 1. Slow start is not coupled. */
function linkedIncrease(pool: readonly Path[], { congestion }: Path): number {
  if (congestion.windowBytes <= congestion.slowStartThresholdBytes) return 1;
  const steepest = pool.reduce((most, path) => Math.max(most, bytesPerMs(path) / roundTripMs(path)), 0);
  return Math.min(1, (congestion.windowBytes * steepest) / sum(pool, bytesPerMs) ** 2);
}

/** The window of an unused path takes nothing from anybody. */
function poolOf({ paths }: ControlBlock, path: Path): Path[] {
  return paths.all.filter((other) => other === path || (other.works && other.flightBytesBeforeSack > 0));
}

/** A threshold begins at 2^32 - 1, which would leave no share to a path that has had a loss. */
function thresholdBytes({ congestion }: Path): number {
  return Math.min(congestion.slowStartThresholdBytes, congestion.windowBytes);
}

function sum(paths: readonly Path[], valueOf: (path: Path) => number): number {
  return paths.reduce((total, path) => total + valueOf(path), 0);
}
