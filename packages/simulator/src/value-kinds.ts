import { inspect } from 'node:util';
import { policyValues } from '@rserpool/wire';
import type { Capacities } from './capacities.ts';
import { isPolicyFile, isProxyRule, proxyRules } from './scenario.ts';
import type { TimedEvent } from './scenario.ts';

/** The type, unit and range of a parameter. */
export interface Kind {
  /** For people: what it accepts. */
  readonly range: string;
  accepts(value: unknown): boolean;
  /** From the command line. What it cannot read becomes something that it does not accept. */
  read(text: string): unknown;
}

export function shown(value: unknown): string {
  return inspect(value, { breakLength: Infinity, maxArrayLength: 10 });
}

function readNumber(text: string): number {
  return text.trim() === '' ? NaN : Number(text === 'never' ? Infinity : text);
}

function isWithin(value: unknown, min: number, max: number): value is number {
  return typeof value === 'number' && value >= min && value <= max;
}

function isWhole(value: unknown, min: number, max: number): boolean {
  return Number.isInteger(value) && isWithin(value, min, max);
}

function numberKind(range: string, accepts: (value: unknown) => boolean): Kind {
  return { range, accepts, read: readNumber };
}

/** Beyond this, the clock would round microseconds away. */
const longestMs = 1e11;

export const milliseconds = (min: number): Kind =>
  numberKind(`milliseconds from ${min} to 1e11`, (value) => isWithin(value, min, longestMs));

export const calculations = numberKind('calculations from 1 to 1e15', (value) => isWithin(value, 1, 1e15));

export const share = numberKind('a share from 0 to 1', (value) => isWithin(value, 0, 1));

export const shareBelowAll = numberKind(
  'a share from 0 to below 1',
  (value) => share.accepts(value) && value !== 1,
);

export const load: Kind = {
  range: 'a share above 0, where 1 is 100 %; on the command line up to 5',
  accepts: (value) => isWithin(value, 1e-9, 1e9),
  read: (text) => (readNumber(text) > 5 ? NaN : readNumber(text)), // probably meant as a percentage
};

export const count = (max: number): Kind =>
  numberKind(`a whole number from 1 to ${max}`, (value) => isWhole(value, 1, max));

export const orNever = (kind: Kind): Kind =>
  numberKind(`${kind.range}, or Infinity`, (value) => value === Infinity || kind.accepts(value));

export function oneOf(...names: readonly string[]): Kind {
  return {
    range: names.join(' or '),
    accepts: (value) => names.some((name) => name === value),
    read: String,
  };
}

export const perLan: Kind = {
  range: '0 to 10000 for each of up to 32 LANs: 5+5+3, in scripts [5, 5, 3]',
  accepts: (value) =>
    Array.isArray(value) && value.length <= 32 && Array.from(value).every((each) => isWhole(each, 0, 10_000)),
  read: (text) => text.split('+').map(readNumber),
};

export const policyNames = Object.keys(policyValues) as (keyof typeof policyValues)[]; // of a constant

export const policy: Kind = {
  range: `a file (.mjs, .js) or one of ${policyNames.join(', ')}; with a workload also ${proxyRules.join(', ')}; parameters follow a file as :NAME=VALUE:NAME=VALUE`,
  accepts: (value) =>
    isPolicyFile(value) ||
    isProxyRule(value) ||
    policyNames.some((name) => name === value) ||
    typeof fieldsOf(value)['createOrder'] === 'function',
  read: String,
};

const capacityFields: Record<Capacities['kind'], readonly string[]> = {
  equal: [],
  'fast-servers': ['count', 'ratio'],
  linear: ['ratio'],
  uniform: ['ratio'],
  normal: ['deviation'],
};

function capacityFieldsOf(kind: unknown): readonly string[] | undefined {
  return Object.entries(capacityFields).find(([name]) => name === kind)?.[1];
}

export const capacities: Kind = {
  range: 'equal, fast-servers:COUNT:RATIO, linear:RATIO, uniform:RATIO or normal:DEVIATION',
  accepts(value) {
    const { kind, ...numbers } = fieldsOf(value);
    const names = capacityFieldsOf(kind);
    const isValid = (name: string): boolean =>
      name === 'count'
        ? isWhole(numbers[name], 0, 10_000)
        : isWithin(numbers[name], name === 'ratio' ? 0.001 : 0, 1_000);
    return names?.length === Object.keys(numbers).length && names.every(isValid);
  },
  read(text) {
    const [kind, ...numbers] = text.split(':');
    const names = capacityFieldsOf(kind) ?? [];
    const entries = numbers.map((number, index) => [names[index] ?? '', readNumber(number)] as const);
    return { kind, ...Object.fromEntries(entries) };
  },
};

const actions: readonly TimedEvent['action'][] = ['start', 'stop', 'kill'];

export const events: Kind = {
  range:
    'none, or MS:start|stop|kill:ELEMENTS[:LAN] joined by +; in scripts [{ atMs, action, elements, lan }]',
  accepts: (value) =>
    Array.isArray(value) &&
    Array.from(value).every((event) => {
      const { atMs, action, elements, lan = 0, ...others } = fieldsOf(event);
      const isKnown = oneOf(...actions).accepts(action) && Object.keys(others).length === 0;
      return (
        isKnown &&
        isWithin(atMs, -longestMs, longestMs) &&
        isWhole(elements, 1, 10_000) &&
        isWhole(lan, 0, 31)
      );
    }),
  read: (text) =>
    (text === 'none' ? [] : text.split('+')).map((event) => {
      const [atMs = '', action, elements = '', ...lan] = event.split(':');
      return {
        atMs: readNumber(atMs),
        action,
        elements: readNumber(elements),
        lan: lan.length === 0 ? 0 : readNumber(lan.join(':')),
      };
    }),
};

export const workload: Kind = {
  range: 'given as --workload FILE; in scripts the result of openWorkload(path)',
  accepts: (value) => typeof fieldsOf(value)['sha256'] === 'string',
  read: String,
};

export const concurrency: Kind = {
  range: 'shared (one processor), shared:PROCESSORS, workers:COUNT (with a queue) or unlimited',
  accepts: (value) =>
    typeof value === 'string' && /^(shared|unlimited|(shared|workers):[1-9]\d{0,5})$/.test(value),
  read: String,
};

export const speeds: Kind = {
  range: '0.001 to 1000 for each server: 2+1+0.5, in scripts [2, 1, 0.5]',
  accepts: (value) =>
    Array.isArray(value) &&
    isWithin(value.length, 1, 10_000) &&
    Array.from(value).every((each) => isWithin(each, 0.001, 1_000)),
  read: (text) => text.split('+').map(readNumber),
};

function fieldsOf(value: unknown): Partial<Record<string, unknown>> {
  return typeof value === 'object' && value !== null ? value : {};
}

/** The opposite of {@link Kind.read}. */
export function valueText(value: unknown): string {
  if (Array.isArray(value)) return value.length === 0 ? 'none' : value.map(valueText).join('+');
  if (typeof value !== 'object') return typeof value === 'string' ? value : shown(value);
  if (policy.accepts(value)) return String(fieldsOf(value)['name']);
  const { path, kind, atMs, action, elements, lan = 0, ...numbers } = fieldsOf(value);
  if (typeof path === 'string') return path;
  const fields = capacityFieldsOf(kind)?.map((name) => numbers[name]);
  return (fields === undefined ? [atMs, action, elements, lan] : [kind, ...fields]).join(':');
}
