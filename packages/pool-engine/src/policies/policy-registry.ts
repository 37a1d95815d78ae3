import type { Policy } from '@rserpool/wire';
import type { Host } from '../port/host.ts';
import { GuardedPolicy } from './guarded-policy.ts';
import type { PolicyDefinition } from './policy-definition.ts';
import { policyFailureLog } from './policy-guard.ts';
import type { PolicyFailureHandler } from './policy-guard.ts';

/** The policies that a handlespace knows, by name and by number. */
export class PolicyRegistry {
  readonly #byName = new Map<string, PolicyDefinition>();
  readonly #byType = new Map<number, PolicyDefinition>();
  /** All pools of a host share a guard, and with it the limit on the log. */
  readonly #guards = new WeakMap<Host, Map<PolicyDefinition, GuardedPolicy>>();
  readonly #onFailure: PolicyFailureHandler | undefined;

  /** @param onFailure gets the failures of custom policies, instead of the host's log */
  constructor(definitions: Iterable<PolicyDefinition> = [], onFailure?: PolicyFailureHandler) {
    this.#onFailure = onFailure;
    for (const definition of definitions) this.register(definition);
  }

  /**
   * Adds a policy.
   * @throws RangeError if its name or number is already used, or if the number is not valid
   */
  register(definition: PolicyDefinition): void {
    const { name, type } = definition;
    if (
      !Number.isInteger(type) ||
      type < 0 ||
      type > 0xffffffff ||
      ((type & 0x3fffffff) === 0 && type < 0x80000000)
    ) {
      throw new RangeError(`policy ${name}: expected a type of RFC 5356 section 7.1, got ${type}`);
    }
    if (this.#byName.has(name))
      throw new RangeError(`policy ${name}: the name is already registered; give each policy a unique name`);
    const other = this.#byType.get(type);
    if (other !== undefined) {
      throw new RangeError(
        `policy ${name}: type 0x${type.toString(16)} is already registered as ${other.name}; give each policy a unique type`,
      );
    }
    this.#byName.set(name, definition);
    this.#byType.set(type, definition);
  }

  /** The definition of an element's policy; undefined if it is unknown. */
  find(policy: Policy): PolicyDefinition | undefined {
    return policy.name === 'other' ? this.#byType.get(policy.type) : this.#byName.get(policy.name);
  }

  /** The same for an engine to run: a custom policy comes in a guard that catches its exceptions. */
  findGuarded(policy: Policy, host: Host): PolicyDefinition | undefined {
    const definition = this.find(policy);
    if (definition === undefined || policy.name !== 'other') return definition;
    let guards = this.#guards.get(host);
    if (guards === undefined) this.#guards.set(host, (guards = new Map<PolicyDefinition, GuardedPolicy>()));
    let guard = guards.get(definition);
    if (guard === undefined) {
      guard = new GuardedPolicy(definition, this.#onFailure ?? policyFailureLog(definition.name, host));
      guards.set(definition, guard);
    }
    return guard;
  }
}
