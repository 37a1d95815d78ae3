import type { PoolView } from '@rserpool/live-page/view';
import type { NetworkWatch, WatchedRegistrar } from './network-watch.ts';

/** What a watch knows of the age of its data. */
export interface WatchTimes extends Pick<NetworkWatch, 'nowMs' | 'listedAtMs' | 'longestListGapMs'> {
  readonly registrars: readonly Pick<WatchedRegistrar, 'id' | 'state' | 'heardAtMs'>[];
}

/** The list of servers is old as soon as no registrar answers, and also when those that answer do not give it. */
export function oldListOf({
  nowMs,
  listedAtMs,
  longestListGapMs,
  registrars,
}: WatchTimes): PoolView['oldList'] {
  if (listedAtMs === undefined) return 'never';
  const ageMs = nowMs - listedAtMs;
  const isCurrent = ageMs <= longestListGapMs && registrars.some(({ state }) => state === 'works');
  return isCurrent ? undefined : { ageMs };
}

/**
 * Only its home registrar checks a server. Until they take it over, the other registrars go on listing what the home has said last.
 * @returns how long ago a registrar vouched for the server; undefined if one does now
 */
export function serverAgeMs(watch: WatchTimes, homeRegistrarId: number): number | undefined {
  const oldList = oldListOf(watch);
  const listAgeMs = typeof oldList === 'object' ? oldList.ageMs : undefined;
  // A registrar can be known twice, for example by its old and its new address.
  const homes = watch.registrars.filter(({ id }) => id === homeRegistrarId);
  if (homes.length === 0 || homes.some(({ state }) => state === 'works')) return listAgeMs;
  return Math.max(listAgeMs ?? 0, watch.nowMs - Math.max(...homes.map(({ heardAtMs }) => heardAtMs)));
}
