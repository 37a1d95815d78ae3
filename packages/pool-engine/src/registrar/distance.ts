import type { Policy } from '@rserpool/wire';
import type { Element } from '../handlespace/element.ts';
import type { RegistrarCore } from './registrar-core.ts';

/** Anything that knows its round-trip time, such as a channel. */
interface RoundTrip {
  roundTripTimeMs(): number | undefined;
}

/**
 * Distance in milliseconds for policies with a distance penalty factor, by T. Dreibholz and E. P. Rathgeb, "On Improving the
 * Performance of Reliable Server Pooling Systems for Distance-Sensitive Distributed Applications" (KiVS 2007), sections 5.1 and 5.2,
 * equation 3.
 *
 * The home registrar reports the delay to its element without rounding. Every other registrar adds its own delay to
 * that home and rounds the sum once. RSPLIB rounds both parts.
 */
export function distanceMs(delayMs: number, stepMs: number): number {
  return stepMs * Math.round(delayMs / stepMs);
}

/** The distance of an element whose path is not measured yet: more than any on Earth, so that measured elements come first. */
const farthestMs = 1_000;
/** However small the step is, a delay that changes by less is not worth a message. */
const leastChangeMs = 5;
/** A weight DPF of 1 per millisecond. */
const wholeWeightDpf = 0xffffffff;

/** Half of the smoothed round-trip time in whole milliseconds, as the wire format has them; undefined until it is measured. */
export function oneWayDelayMs(path: RoundTrip | undefined): number | undefined {
  const roundTripTimeMs = path?.roundTripTimeMs();
  return roundTripTimeMs === undefined ? undefined : Math.round(roundTripTimeMs / 2);
}

/**
 * The distance to assume without a measurement. It leaves the element a part of its weight, because an element without
 * weight is not selected even if it is the only one.
 */
export function unmeasuredDistanceMs(policy: Policy, stepMs: number): number {
  if (!('distanceMs' in policy)) return 0;
  const withWeightLeftMs = 'weightDpf' in policy ? (0.9 * wholeWeightDpf) / policy.weightDpf : Infinity;
  return stepMs * Math.floor(Math.min(Math.max(farthestMs, stepMs), withWeightLeftMs) / stepMs);
}

/**
 * The distance of a peer's element: the delay that its home reports plus the delay to that home.
 * @param peerDelayMs undefined until it is measured
 */
export function peerElementDistanceMs(
  policy: Policy,
  peerDelayMs: number | undefined,
  stepMs: number,
): number {
  if (!('distanceMs' in policy)) return 0;
  const knownMs = distanceMs(policy.distanceMs + (peerDelayMs ?? 0), stepMs);
  return peerDelayMs === undefined ? Math.max(knownMs, unmeasuredDistanceMs(policy, stepMs)) : knownMs;
}

/**
 * Sets the distance of an own element from the round-trip time of its association. Peers learn of a delay that has
 * changed by more than jitter.
 */
export function measureDistance(
  core: RegistrarCore,
  element: Element,
  roundTripTimeMs: number | undefined,
): void {
  const { policy } = element;
  if (!('distanceMs' in policy) || roundTripTimeMs === undefined) return;
  const delayMs = Math.round(roundTripTimeMs / 2);
  const { distanceStepMs } = core.settings;
  // Measurements err upwards, so a shorter delay is believed sooner.
  const shareOfStep = delayMs < policy.distanceMs ? 1 / 5 : 1 / 2;
  const jitterMs = Math.max(leastChangeMs, shareOfStep * distanceStepMs, policy.distanceMs / 10);
  const hasChanged = Math.abs(delayMs - policy.distanceMs) >= jitterMs;
  if (hasChanged) core.handlespace.setReportedDelay(element, delayMs);
  // After a takeover, the distance still includes the way to the previous home.
  core.changes.setDistance(element, distanceMs(hasChanged ? delayMs : policy.distanceMs, distanceStepMs));
  if (hasChanged) core.changes.announce(element);
}
