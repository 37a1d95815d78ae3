import type { Policy } from '@rserpool/wire';
import type { PolicyDefinition, PolicyMember } from '../../src/policies/policy-definition.ts';
import { PolicyRegistry } from '../../src/policies/policy-registry.ts';
import { policyDefinitions } from '../../src/policies/standard-policies.ts';
import type { Host } from '../../src/port/host.ts';

type Method = 'accepts' | 'createOrder' | 'add' | 'update' | 'remove' | 'select' | 'timer';

type Faults = Partial<Record<Method, (() => unknown) | undefined>>;

export const valued = (value: number): Policy => ({
  name: 'other',
  type: 0x80000001,
  data: Uint8Array.of(value),
});

export function slip(): never {
  throw new Error('slip');
}

/** A custom policy that lists the lowest value first. A method that is in `faults` runs that function instead. */
export function faultyPolicy(): { policies: PolicyRegistry; faults: Faults } {
  const faults: Faults = {};
  const run = <T>(method: Method, act: () => T): T => (faults[method] ?? act)() as T;
  const valueOf = ({ policy }: PolicyMember): number => ('data' in policy ? (policy.data[0] ?? 0) : 0);
  const definition: PolicyDefinition = {
    name: 'faulty',
    type: 0x80000001,
    accepts: () => run('accepts', () => true),
    createOrder<M extends PolicyMember>(host: Host) {
      const values = new Map<M, number>();
      const tick = (): void => run('timer', () => void host.setTimer(1_000, tick));
      host.setTimer(1_000, tick);
      const sorted = (): M[] =>
        [...values].sort(([, one], [, other]) => one - other).map(([member]) => member);
      return run('createOrder', () => ({
        add: (member: M) => run('add', () => values.set(member, valueOf(member))),
        update: (member: M) => run('update', () => values.set(member, valueOf(member))),
        remove: (member: M) => run('remove', () => values.delete(member)),
        select: (items: number) => run('select', () => sorted().slice(0, items)),
      }));
    },
  };
  return { policies: new PolicyRegistry([...policyDefinitions, definition]), faults };
}
