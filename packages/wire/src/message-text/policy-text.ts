import { makePolicy, policyFieldNames, policyFields, policyValues } from '../parameters/policy-table.ts';
import type { Policy, PolicyField, PolicyName, PolicyNumbers } from '../parameters/policy-table.ts';

type KnownPolicyName = Exclude<PolicyName, 'other'>;

/** The largest 32-bit value: a fraction of 1 (RFC 5356 section 3.1: 0xffffffff is a load of 100 %). */
const whole = 0xffffffff;

/** The text forms of all policies, for `--help` and error messages. */
export function policySyntax(): readonly string[] {
  return Object.keys(policyValues).filter(isKnown).map(formText);
}

/**
 * Reads a policy from the command line: `least-used`, `weighted-round-robin:3`, `least-used-degradation:0.25`.
 * @throws Error that says what was expected and what was given
 */
export function parsePolicy(text: string): Policy {
  const [name = '', ...values] = text.trim().split(':');
  if (/\.[cm]?[jt]s$/.test(name))
    throw new Error(`expected a policy's name, got '${text}'; pass a file with --policy-module`);
  if (!isKnown(name)) throw new Error(`expected a policy (${suggestions(name).join(', ')}), got '${text}'`);
  const fields = writtenFields(name);
  if (values.length !== fields.length) throw new Error(`expected ${formText(name)}, got '${text}'`);
  return makePolicy(name, (field) => {
    const index = fields.indexOf(field);
    return index < 0 ? 0 : readValue(field, values[index] ?? '', text);
  });
}

/** Policies with a similar beginning, or the usual ones. */
function suggestions(name: string): readonly string[] {
  const alike = policySyntax().filter((form) => name !== '' && form.startsWith(name));
  return alike.length > 0
    ? alike
    : ['round-robin', 'random', 'least-used', 'weighted-round-robin:<weight>', '...'];
}

/** A policy for people: its name and parameters, with loads in percent. */
export function policyText(policy: Policy): string {
  if (policy.name === 'other') return `0x${policy.type.toString(16).padStart(8, '0')}`;
  const numbers: PolicyNumbers = policy;
  const parts = policyFieldNames.flatMap((field) => {
    const value = numbers[field];
    return value === undefined
      ? []
      : `${parameterName(field)}=${valueTexts[policyFields[field].unit](value)}`;
  });
  return [policy.name, ...parts].join(' ');
}

const valueTexts = {
  integer: String,
  fraction: (value: number) => `${Number(((value / whole) * 100).toPrecision(4))}%`,
  milliseconds: (value: number) => `${value}ms`,
};

function isKnown(name: string): name is KnownPolicyName {
  return Object.hasOwn(policyValues, name);
}

/** What the text of a policy contains after its name, in RSPLIB's order (`rspserver -policy`). */
function writtenFields(name: KnownPolicyName): readonly PolicyField[] {
  return policyValues[name].filter((field) => policyFields[field].source === 'configured');
}

function formText(name: KnownPolicyName): string {
  return [name, ...writtenFields(name).map((field) => `<${parameterName(field)}>`)].join(':');
}

/** `loadDpf` is written `load-dpf`, and `distanceMs` without its unit. */
function parameterName(field: PolicyField): string {
  return field.replace(/Ms$/, '').replace(/[A-Z]/g, (letter) => `-${letter.toLowerCase()}`);
}

/** Reads an unsigned 32-bit integer, or a fraction from 0 to 1 of the largest one. */
function readValue(field: PolicyField, text: string, policy: string): number {
  const parameter = parameterName(field);
  if (policyFields[field].unit !== 'fraction') {
    const value = Number(text);
    if (/^\d+$/.test(text) && value <= whole) return value;
    throw new Error(`expected ${parameter} as an integer from 0 to ${whole}, got '${text}' in '${policy}'`);
  }
  const fraction = Number(text);
  if (/^(\d+(\.\d*)?|\.\d+)(e-?\d+)?$/i.test(text) && fraction <= 1) return Math.round(fraction * whole);
  throw new Error(`expected ${parameter} as a fraction from 0 to 1, got '${text}' in '${policy}'`);
}
