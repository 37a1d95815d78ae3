import type { MixedPlan } from './mixed-plan.ts';
import { correctionMs } from './mixed-world.ts';

/**
 * After healing everything must be right within this, in milliseconds; by invariant.
 *
 * Registrars have 60 s, a sum of default timers: 10 s to reconnect, 12.5 s to notice a half-open association, 7.5 s for
 * arbitration, 12.5 s if its winner dies, 5 s for adopted elements to answer, and 12.5 s for an audit. Elements add a pause
 * in their search for a registrar, and a registration that is repeated.
 */
export function settlingBounds(plan: MixedPlan): ReadonlyMap<string, number> {
  const registrarsMs = 60_000;
  const { registrationTimeoutMs = 0, maxRetryDelayMs = 0 } = plan.element;
  // Hunts pause by up to a quarter more than RETRAN-MAX; T2 doubles up to it.
  const elementsMs =
    registrarsMs +
    1.25 * maxRetryDelayMs +
    Math.max(registrationTimeoutMs, maxRetryDelayMs) +
    (plan.mangling > 0 ? correctionMs : 0);
  const usersMs = elementsMs + 60_000;
  return new Map([
    ['views-agree', elementsMs],
    ['mesh-complete', registrarsMs],
    ['live-elements-present-once', elementsMs],
    ['gone-elements-gone', elementsMs],
    ['home-known', elementsMs],
    ['requests-answered', usersMs],
  ]);
}
