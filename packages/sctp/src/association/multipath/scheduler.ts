import type { Path } from '../path.ts';
import type { Paths } from '../paths.ts';
import { bytesPerMs, leastRoundTripMs, roundTripMs } from './path-rates.ts';

/**
 * Chooses the path of the next packet: the nearest one with room in its window. A slower path stays unused if the nearest one will have sent
 * everything before that packet would arrive.
 * @param backlogBytes what is still to be sent
 * @returns a path without room if the sender should wait
 */
export function nextPath(paths: Paths, backlogBytes: number): Path {
  const { forData, all } = paths;
  const isUsable = (path: Path): boolean => path.works && path.isBackup === forData.isBackup;
  let nearest = forData;
  for (const path of all)
    if (isUsable(path) && leastRoundTripMs(path) < leastRoundTripMs(nearest)) nearest = path;
  if (nearest.hasRoom) return nearest;
  let best = nearest;
  let bestMs = roundTripMs(nearest) + backlogBytes / bytesPerMs(nearest);
  for (const path of all) {
    // The queues of an idle path have drained since it was measured.
    const takesMs = path.flightBytes === 0 ? leastRoundTripMs(path) : roundTripMs(path);
    if (!isUsable(path) || !path.hasRoom || takesMs > bestMs) continue;
    best = path;
    bestMs = takesMs;
  }
  return best;
}
