import { lowestValuePolicy } from './lowest-value.ts';
import type { PolicyDefinition } from './policy-definition.ts';
import { PolicyRegistry } from './policy-registry.ts';
import {
  degradation,
  degraded,
  distantLoad,
  distantWeight,
  load,
  priorityValue,
  unload,
  weight,
} from './policy-values.ts';
import { random } from './random.ts';
import { roundRobin } from './round-robin.ts';
import { weightedDrawPolicy } from './weighted-draw.ts';
import { weightedRoundRobin } from './weighted-round-robin.ts';

/** Policies of RFC 5356: first those without a load, then those with one. */
const rfcPolicies: readonly PolicyDefinition[] = [
  roundRobin,
  weightedRoundRobin,
  random,
  // Section 4.4.2.
  weightedDrawPolicy('weighted-random', ({ policy }) => weight(policy)),
  // Section 4.5.2: the highest priority first, round robin among equals.
  lowestValuePolicy('priority', ({ policy }) => -priorityValue(policy)),
  // Section 5.1.2.
  lowestValuePolicy('least-used', ({ policy }) => load(policy)),
  // Section 5.2.2.
  lowestValuePolicy('least-used-degradation', (member) => load(member.policy) + degraded(member)),
  // Section 5.3.2.
  lowestValuePolicy('priority-least-used', ({ policy }) => load(policy) + degradation(policy)),
  // Section 5.4.2.
  weightedDrawPolicy('randomized-least-used', ({ policy }) => unload(load(policy))),
];

/** RSPLIB's own policies. */
const rsplibPolicies: readonly PolicyDefinition[] = [
  // Uses the load that the element will have after the selection.
  weightedDrawPolicy('randomized-priority-least-used', ({ policy }) =>
    unload(load(policy) + degradation(policy)),
  ),
  // Unlike in RSPLIB, the degradation grows with each selection, as in least-used-degradation.
  weightedDrawPolicy('randomized-least-used-degradation', (member) =>
    unload(load(member.policy) + degraded(member)),
  ),
  lowestValuePolicy(
    'priority-least-used-degradation',
    (member) => load(member.policy) + degradation(member.policy) + degraded(member),
  ),
  weightedDrawPolicy('randomized-priority-least-used-degradation', (member) =>
    unload(load(member.policy) + degradation(member.policy) + degraded(member)),
  ),
  // With a distance penalty factor (draft-dreibholz-rserpool-delay).
  weightedDrawPolicy('weighted-random-dpf', distantWeight),
  lowestValuePolicy('least-used-dpf', distantLoad),
  lowestValuePolicy('least-used-degradation-dpf', (member) => distantLoad(member) + degraded(member)),
  lowestValuePolicy('priority-least-used-dpf', (member) => distantLoad(member) + degradation(member.policy)),
  lowestValuePolicy(
    'priority-least-used-degradation-dpf',
    (member) => distantLoad(member) + degradation(member.policy) + degraded(member),
  ),
];

export const policyDefinitions = [...rfcPolicies, ...rsplibPolicies];

/** A new registry with all {@link policyDefinitions}. Applications may add their own policies. */
export function standardPolicies(): PolicyRegistry {
  return new PolicyRegistry(policyDefinitions);
}
