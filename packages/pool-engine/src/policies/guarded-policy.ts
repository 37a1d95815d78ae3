import type { Policy } from '@rserpool/wire';
import type { Host } from '../port/host.ts';
import type { PolicyDefinition, PolicyMember, PolicyOrder } from './policy-definition.ts';
import { callPolicy, wrongResult } from './policy-guard.ts';
import type { PolicyFailureHandler } from './policy-guard.ts';

/**
 * A custom policy whose methods never throw, so that no change of a handlespace or a picker is left half done. A caller that can refuse
 * its request compares {@link failures} before and after.
 */
export class GuardedPolicy implements PolicyDefinition {
  readonly name: string;
  readonly type: number;
  failures = 0;
  readonly #definition: PolicyDefinition;
  readonly #onFailure: PolicyFailureHandler;

  constructor(definition: PolicyDefinition, onFailure: PolicyFailureHandler) {
    this.name = definition.name;
    this.type = definition.type;
    this.#definition = definition;
    this.#onFailure = onFailure;
  }

  accepts(policy: Policy): boolean {
    const onError = (error: unknown): boolean => {
      this.#fail(error, 'accepts');
      return false;
    };
    return callPolicy(() => this.#definition.accepts(policy), checkVerdict, onError);
  }

  createOrder<M extends PolicyMember>(host: Host): PolicyOrder<M> {
    return new GuardedOrder<M>(this.#definition, host, (error, method) => this.#fail(error, method));
  }

  #fail(error: unknown, method: string): void {
    this.failures++;
    this.#onFailure(error, method);
  }
}

/** How often a policy has failed. Built-in policies never do. */
export function failuresOf(policy: PolicyDefinition | undefined): number {
  return policy instanceof GuardedPolicy ? policy.failures : 0;
}

function checkVerdict(result: unknown): boolean {
  if (result !== true && Boolean(result)) throw wrongResult('true or false', 'accepts', result);
  return result === true;
}

function checkOrder(result: unknown): object {
  if (typeof result === 'object' && result !== null && !(result instanceof Promise)) return result;
  throw wrongResult('an object with add, update, remove and select', 'createOrder', result);
}

/** One result of the policy's `createOrder`. */
interface Instance<M extends PolicyMember> {
  order: PolicyOrder<M> | undefined;
  hasFailed: boolean;
}

/**
 * Knows the members itself. Nobody knows what an order holds after an exception, so a failed one is dropped, and the next request gets a
 * new one with all members.
 */
class GuardedOrder<M extends PolicyMember> implements PolicyOrder<M> {
  readonly #definition: PolicyDefinition;
  readonly #host: Host;
  readonly #onFailure: PolicyFailureHandler;
  readonly #members = new Set<M>();
  #instance: Instance<M> = { order: undefined, hasFailed: true };

  constructor(definition: PolicyDefinition, host: Host, onFailure: PolicyFailureHandler) {
    this.#definition = definition;
    this.#host = host;
    this.#onFailure = onFailure;
  }

  add(member: M): void {
    this.#members.add(member);
    if (this.#instance.hasFailed) this.#rebuild();
    else this.#tell('add', member);
  }

  update(member: M): void {
    if (this.#instance.hasFailed) this.#rebuild();
    else this.#tell('update', member);
  }

  remove(member: M): void {
    this.#members.delete(member);
    this.#tell('remove', member);
  }

  select(items: number, increments: number | undefined): M[] {
    if (this.#members.size === 0) return [];
    if (this.#instance.hasFailed) this.#rebuild();
    const instance = this.#instance;
    const check = (result: unknown): M[] => {
      if (!Array.isArray(result)) throw wrongResult('an array', 'select', result);
      const selected = result as M[]; // checked here
      for (const member of selected)
        if (!this.#members.has(member))
          throw wrongResult('only members that were added and not removed', 'select', member);
      return selected;
    };
    return this.#call(instance, 'select', () => instance.order?.select(items, increments), check) ?? [];
  }

  #tell(method: 'add' | 'update' | 'remove', member: M): void {
    const instance = this.#instance;
    this.#call(instance, method, () => instance.order?.[method](member), Boolean);
  }

  #rebuild(): void {
    const instance: Instance<M> = { order: undefined, hasFailed: false };
    this.#instance = instance;
    const host = this.#host;
    const guardedHost: Host = {
      nowMs: () => host.nowMs(),
      randomUint32: () => host.randomUint32(),
      log: (level, event, fields) => host.log(level, event, fields),
      setTimer: (delayMs, onExpiry) =>
        host.setTimer(delayMs, () => this.#call(instance, 'setTimer', onExpiry, Boolean)),
    };
    const create = (): unknown => this.#definition.createOrder(guardedHost);
    instance.order = this.#call(instance, 'createOrder', create, checkOrder) as PolicyOrder<M> | undefined; // a missing method fails when it is called
    for (const member of this.#members) this.#tell('add', member);
  }

  #call<T>(
    instance: Instance<M>,
    method: string,
    call: () => unknown,
    check: (result: unknown) => T,
  ): T | undefined {
    if (instance.hasFailed) return undefined;
    return callPolicy(call, check, (error) => {
      instance.hasFailed = true;
      this.#onFailure(error, method);
      return undefined;
    });
  }
}
