import { policyFieldNames, policyFields, policyValues } from '@rserpool/wire';
import type { Policy, PolicyNumbers, PoolElementParameter } from '@rserpool/wire';
import {
  check,
  checkOptions,
  integer,
  isRecord,
  oneOf,
  pick,
  uint32,
  wrongArgument,
} from './check-options.ts';
import type { Check } from './check-options.ts';
import { isPolicyDefinition, policyExportsOf } from '../policies/policy-module.ts';
import { ErrorCode, RSerPoolError } from '../rserpool-error.ts';

export { isSamePolicy } from '@rserpool/pool-engine';

/** The fraction 1 on the wire (RFC 5356 section 3.1). */
const whole = 0xffffffff;

const fraction = check(
  'a fraction from 0 to 1 (0.5 is 50 %)',
  (value) => typeof value === 'number' && value >= 0 && value <= 1,
);
const fractionFields = policyFieldNames.filter((field) => policyFields[field].unit === 'fraction');
const valueChecks: Readonly<Record<string, Check>> = {
  ...Object.fromEntries(
    policyFieldNames.map((field) => [field, fractionFields.includes(field) ? fraction : uint32]),
  ),
  type: integer(1, whole),
  data: check('a Uint8Array', (value) => value instanceof Uint8Array),
};
const fieldsByName = new Map<unknown, readonly string[]>([
  ...Object.entries(policyValues),
  ['other', ['type', 'data']],
]);
const policyName = oneOf([...fieldsByName.keys()].map(String));

/** Accepts a policy that has the values that it needs. */
export const policy: Check = (value, what) => {
  const exported = policyExportsOf(value).policy;
  const hasKnownName = isRecord(value) && fieldsByName.has(value['name']);
  if (!hasKnownName && (isPolicyDefinition(exported) || typeof exported === 'function'))
    throw new RSerPoolError(
      ErrorCode.invalidArgument,
      `${what}: pass a custom policy as the option 'policyModule'`,
    );
  if (typeof value !== 'object' || value === null)
    throw wrongArgument(what, "a policy like { name: 'random' }", value);
  const name = 'name' in value ? value.name : undefined;
  const fields = fieldsByName.get(policyName(name, `${what}.name`)) ?? [];
  const checks = { name: policyName, ...pick(valueChecks, fields) };
  return checkOptions<Record<string, unknown>>(
    `${what} '${String(name)}'`,
    { ...value },
    checks,
    Object.keys(checks),
    `${what}.`,
  );
};

/** Converts fractions to the 32-bit integers that registrars exchange. @internal */
export function toWirePolicy(given: Policy): Policy {
  return withFractions(given, (value) => Math.round(value * whole));
}

/** Converts 32-bit integers, as registrars exchange them, to fractions. @internal */
export function fromWirePolicy(given: Policy): Policy {
  return withFractions(given, (value) => value / whole);
}

/** Returns the element with its policy converted by one of the functions above. */
export function withPolicy(
  element: PoolElementParameter,
  convert: (policy: Policy) => Policy,
): PoolElementParameter {
  const converted = convert(element.policy);
  return converted === element.policy ? element : { ...element, policy: converted };
}

function withFractions(given: Policy, convert: (value: number) => number): Policy {
  const numbers: PolicyNumbers = given;
  let result = given;
  for (const field of fractionFields) {
    const value = numbers[field];
    if (value !== undefined) result = { ...result, [field]: convert(value) };
  }
  return result;
}
