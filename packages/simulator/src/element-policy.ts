import { PolicyRegistry, policyDefinitions } from '@rserpool/pool-engine';
import { reportedPolicy } from '@rserpool/pool/internal';
import type { ElementStatus } from '@rserpool/services/calcapp';
import { policyValues } from '@rserpool/wire';
import type { Policy } from '@rserpool/wire';
import { isPolicyFile, isProxyRule } from './scenario.ts';
import type { Scenario } from './scenario.ts';

const whole = 0xffff_ffff;

/** A proxy with a rule of its own takes only the weights from the pool's policy. */
const poolPolicies = {
  'least-connections': 'round-robin',
  'weighted-least-connections': 'weighted-round-robin',
} as const;

/** What an element reports for a number of requests, and whether that number matters. */
export interface ElementPolicy {
  readonly hasLoad: boolean;
  at(requests: number): Policy;
}

/** In a simulation a policy's exception ends the run. As a refused request it would only bend the results. */
function rethrow(error: unknown): never {
  throw error;
}

/** The built-in policies, and the scenario's custom one. */
export function policiesOf({ policy }: Scenario): PolicyRegistry {
  return new PolicyRegistry([...policyDefinitions, ...(typeof policy === 'string' ? [] : [policy])], rethrow);
}

/** Weight and priority are the element's speed, and the degradation is the load of one request. */
export function elementPolicy(
  { policy, loadPerDistanceMs, calculationsPerSecond }: Scenario,
  { maxSessions, capacity }: Omit<ElementStatus, 'sessions'>,
): ElementPolicy {
  if (isPolicyFile(policy))
    throw new RangeError(`policy: expected the default export of ${policy}, not its path`);
  if (typeof policy !== 'string')
    return {
      hasLoad: policy.report !== undefined,
      at: (sessions) => reportedPolicy(policy, { sessions, maxSessions, capacity }, rethrow),
    };
  const weight = Math.max(1, Math.round((100 * capacity) / calculationsPerSecond));
  const penalty = Math.round(loadPerDistanceMs * whole);
  const values = {
    load: 0,
    degradation: Math.round(whole / maxSessions),
    weight,
    priority: weight,
    loadDpf: penalty,
    weightDpf: penalty,
    distanceMs: 0,
  };
  const poolPolicy = isProxyRule(policy) ? poolPolicies[policy] : policy;
  const fields = policyValues[poolPolicy].map((name) => [name, values[name]]);
  const idle = Object.fromEntries([['name', poolPolicy], ...fields]) as Policy; // its type comes from the same table
  if (!('load' in idle)) return { hasLoad: false, at: () => idle };
  return {
    hasLoad: true,
    at: (requests) => ({ ...idle, load: Math.round(Math.min(1, requests / maxSessions) * whole) }),
  };
}
