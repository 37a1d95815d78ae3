interface PolicyFieldDefinition {
  /** A fraction is from 0 to 1 in the library and on the command line, and from 0 to 0xffffffff on the wire and in engines. */
  readonly unit: 'integer' | 'fraction' | 'milliseconds';
  /** A measured value starts at 0, and the service or the registrar updates it. The command line therefore leaves it out. */
  readonly source: 'configured' | 'measured';
}

/** Every value that a policy can have, in the order in which texts show them. Options, conversions and texts are derived from this table. */
export const policyFields = {
  weight: { unit: 'integer', source: 'configured' },
  priority: { unit: 'integer', source: 'configured' },
  load: { unit: 'fraction', source: 'measured' },
  degradation: { unit: 'fraction', source: 'configured' },
  loadDpf: { unit: 'fraction', source: 'configured' },
  weightDpf: { unit: 'fraction', source: 'configured' },
  distanceMs: { unit: 'milliseconds', source: 'measured' },
} as const satisfies Readonly<Record<string, PolicyFieldDefinition>>;

export type PolicyField = keyof typeof policyFields;
export const policyFieldNames = Object.keys(policyFields) as readonly PolicyField[];

const load = ['load'] as const;
const loads = ['load', 'degradation'] as const;

/**
 * Policies that RSPLIB does not know. New ones belong here. For these two it has types but no format, so we use the format of the same policy
 * without priority.
 */
export const ownPolicyValues = {
  'priority-least-used-dpf': ['load', 'loadDpf', 'distanceMs'],
  'priority-least-used-degradation-dpf': ['load', 'degradation', 'loadDpf', 'distanceMs'],
} as const;

/** The values of each policy, in the order in which they are sent. */
export const policyValues = {
  'round-robin': [],
  'weighted-round-robin': ['weight'],
  random: [],
  'weighted-random': ['weight'],
  priority: ['priority'],
  'least-used': load,
  'least-used-degradation': loads,
  'priority-least-used': loads,
  'randomized-least-used': load,
  'randomized-priority-least-used': loads,
  'randomized-least-used-degradation': loads,
  'priority-least-used-degradation': loads,
  'randomized-priority-least-used-degradation': loads,
  'weighted-random-dpf': ['weight', 'weightDpf', 'distanceMs'],
  'least-used-dpf': ['load', 'loadDpf', 'distanceMs'],
  'least-used-degradation-dpf': ['load', 'degradation', 'loadDpf', 'distanceMs'],
  ...ownPolicyValues,
} as const satisfies Readonly<Record<string, readonly PolicyField[]>>;

type PolicyValues = typeof policyValues;
type WithValues<Name extends keyof PolicyValues> = {
  readonly [Field in 'name' | PolicyValues[Name][number]]: Field extends 'name' ? Name : number;
};

/**
 * How a pool selects its elements, with the values of one element (RFC 5356; RFC 5354 section 3.8; the policies for distances are
 * RSPLIB's, draft-dreibholz-rserpool-delay): `{ name: 'least-used', load: 0.5 }`. `policyValues` lists the values of each policy.
 *
 * In the package `rserpool`, `load`, `degradation`, `loadDpf` and `weightDpf` are fractions from 0 to 1: a load of 0.5 is 50 %. On the
 * wire and in engines they are integers, and 0xffffffff is 100 % (RFC 5356 section 3.1). Weights and priorities are integers from 0 to
 * 0xffffffff, distances whole milliseconds. The values ending in `Dpf` say how much a millisecond of distance counts. `other` is a
 * custom policy, identified by its number. Its data is sent unchanged, and does not include that number.
 */
export type Policy =
  | { [Name in keyof PolicyValues]: WithValues<Name> }[keyof PolicyValues]
  | { readonly name: 'other'; readonly type: number; readonly data: Uint8Array };

export type PolicyName = Policy['name'];

/** Policy types: RFC 5356 section 7.1, and from 0xb0001001 on the private ones of RSPLIB. */
export const PolicyType = {
  'round-robin': 0x0000_0001,
  'weighted-round-robin': 0x0000_0002,
  random: 0x0000_0003,
  'weighted-random': 0x0000_0004,
  priority: 0x0000_0005,
  'least-used': 0x4000_0001,
  'least-used-degradation': 0x4000_0002,
  'priority-least-used': 0x4000_0003,
  'randomized-least-used': 0x4000_0004,
  'randomized-priority-least-used': 0xb000_1001,
  'randomized-least-used-degradation': 0xb000_1002,
  'priority-least-used-degradation': 0xb000_1003,
  'randomized-priority-least-used-degradation': 0xb000_1004,
  'weighted-random-dpf': 0xb000_2001,
  'least-used-dpf': 0xb000_2002,
  'least-used-degradation-dpf': 0xb000_2003,
  'priority-least-used-dpf': 0xb000_2004,
  'priority-least-used-degradation-dpf': 0xb000_2005,
} as const satisfies Readonly<Record<keyof PolicyValues, number>>;

/** The values of a policy by their names. Those that the policy does not have are undefined. */
export type PolicyNumbers = { readonly name: string } & Readonly<Partial<Record<PolicyField, number>>>;

/** Asks for each value of the policy in turn. */
export function makePolicy(name: keyof PolicyValues, value: (field: PolicyField) => number): Policy {
  const policy: Record<string, string | number> = {};
  policy['name'] = name;
  for (const field of policyValues[name]) policy[field] = value(field);
  return policy as Policy; // its type comes from the same table
}
