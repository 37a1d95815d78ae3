import { makePolicy, parsePolicy, policyFields, policyText, policyValues } from '@rserpool/wire';
import { expect, test } from 'vitest';
import { fromWirePolicy, toWirePolicy } from '../src/index.ts';
import { newUser, startElement, startRegistrar } from './world.ts';

const names = Object.keys(policyValues) as (keyof typeof policyValues)[];
/** A fraction that 32 bits hold exactly. */
const oneFifth = 0.2;

test.each(names)(
  'every configured value of %s reaches a client, and survives its text form',
  async (name) => {
    const policy = makePolicy(name, (field) => {
      const { unit, source } = policyFields[field];
      if (source === 'measured') return 0;
      return unit === 'fraction' ? oneFifth : 7;
    });
    const registrar = await startRegistrar();
    await startElement([registrar], { policy, serve: () => undefined });
    const [element] = await newUser([registrar]).resolve('TestPool');
    const configured = policyValues[name].filter((field) => policyFields[field].source === 'configured');
    const valuesOf = (each: object | undefined): unknown[] =>
      configured.map((field): unknown => Reflect.get(each ?? {}, field));

    expect(valuesOf(element?.policy)).toEqual(valuesOf(policy));
    expect(fromWirePolicy(parsePolicy([name, ...valuesOf(policy)].join(':')))).toEqual(policy);
    expect(policyText(toWirePolicy(policy)).split(' ')).toHaveLength(1 + policyValues[name].length);
  },
);

test('a text shows each value with its unit', () => {
  const policy = { name: 'weighted-random-dpf', weight: 3, weightDpf: 0.25, distanceMs: 40 } as const;
  expect(policyText(toWirePolicy(policy))).toBe('weighted-random-dpf weight=3 weight-dpf=25% distance=40ms');
});
