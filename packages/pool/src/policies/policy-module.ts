import { describeThrown } from '@rserpool/pool-engine';
import type { PolicyDefinition } from '@rserpool/pool-engine';
import { check, isRecord, listOf, wrongArgument } from '../options/check-options.ts';
import type { Check } from '../options/check-options.ts';
import { ErrorCode, RSerPoolError } from '../rserpool-error.ts';

/** What a server passes to the `report` function of a custom policy. */
export interface ElementStatus {
  /** Open sessions. For `serve` with an object: calls that are running or queued, including streams. */
  readonly sessions: number;
  /** The server's option `maxSessions`. */
  readonly maxSessions: number;
  /** The server's option `capacity`. In the simulator and the calculation service: calculations per second. */
  readonly capacity: number;
}

/**
 * A custom load-balancing policy: what each server reports, and how servers are selected from those reports. It is the default export
 * of a policy file, or what that export returns for the file's `parameters`.
 *
 * Every server of the pool and every registrar needs the same policy. A server whose registrar lacks it fails to start with
 * `registration-rejected`. All methods must be synchronous.
 * @example
 * ```ts
 * import { Registrar, type PolicyMember, type PolicyModule } from 'rserpool';
 * import { serve } from 'rserpool/rpc';
 *
 * const sessionsOf = ({ policy }: PolicyMember) => (policy.name === 'other' ? (policy.data[0] ?? 0) : 0);
 *
 * const fewestSessions: PolicyModule = {
 *   name: 'fewest-sessions',
 *   type: 0x80000001, // the range for private use begins at 0x80000000
 *   report: ({ sessions }) => Uint8Array.of(Math.min(sessions, 255)),
 *   accepts: (policy) => policy.name === 'other' && policy.data.length === 1,
 *   createOrder<Member extends PolicyMember>() {
 *     const members = new Set<Member>();
 *     return {
 *       add: (member: Member) => members.add(member),
 *       update() {},
 *       remove: (member: Member) => members.delete(member),
 *       select: (count: number) => [...members].sort((a, b) => sessionsOf(a) - sessionsOf(b)).slice(0, count),
 *     };
 *   },
 * };
 *
 * await Registrar.start({ policies: [fewestSessions] });
 * await serve('clock', { now: () => Date.now() }, { methods: ['now'], policyModule: fewestSessions });
 * ```
 */
export interface PolicyModule extends PolicyDefinition {
  /** What a server reports whenever a session begins or ends. The order reads it as `policy.data`. Default: nothing. */
  report?(status: ElementStatus): Uint8Array;
}

/** The exports of a policy file. */
interface PolicyExports {
  /** The policy, or a function that makes it. */
  readonly policy: unknown;
  /** The defaults for that function's argument. */
  readonly parameters: unknown;
}

/** Finds the policy in what `import` or `require` has returned. A file that was compiled to CommonJS has two levels of `default`. */
export function policyExportsOf(imported: unknown): PolicyExports {
  let policy = imported;
  let parameters: unknown;
  for (let level = 0; level < 2; level++) {
    if (!isRecord(policy) || policy['default'] === undefined) break;
    parameters ??= policy['parameters'];
    policy = policy['default'];
    if (isPolicyDefinition(policy)) break;
  }
  if (typeof policy === 'function') parameters ??= Reflect.get(policy, 'parameters');
  return { policy, parameters };
}

export function isPolicyDefinition(value: unknown): boolean {
  return isRecord(value) && 'createOrder' in value;
}

/** @throws Error that names the wrong member */
export function assertPolicyModule(module: unknown): asserts module is PolicyModule {
  if (!isRecord(module))
    throw new Error('expected a default export with name, type, accepts, createOrder and report');
  const members = { name: 'string', type: 'number', accepts: 'function', createOrder: 'function' };
  for (const [name, kind] of Object.entries(members))
    if (typeof module[name] !== kind) throw new Error(`expected '${name}' as a ${kind}`);
  const type = Number(module['type']);
  if (!Number.isInteger(type) || type < 0x8000_0000 || type > 0xffff_ffff)
    throw new Error(`expected 'type' from 0x80000000 to 0xffffffff, got 0x${type.toString(16)}`);
}

/** Checks the option `policyModule` of servers. */
export const policyModuleCheck: Check = (value, what) => {
  if (!isRecord(value) && typeof value !== 'function')
    throw wrongArgument(what, "an imported policy, as in `import mine from './mine.mjs'`", value);
  return namingOption(what, () => {
    const policy = importedPolicy(value);
    assertPolicyModule(policy);
    return policy;
  });
};

const definitionCheck = check('a policy definition', isRecord);

/** Checks the option `policies` of registrars and clients. */
export const policiesCheck = listOf('policy definitions', (value, what) => {
  const policy = namingOption(what, () => importedPolicy(value));
  return definitionCheck(policy, what);
});

/** Takes a policy, or the whole module that exports it. Parameters get their defaults. */
function importedPolicy(value: unknown): unknown {
  if (isPolicyDefinition(value)) return value;
  const { policy, parameters } = policyExportsOf(value);
  // The default export alone does not tell the file's defaults.
  if (typeof value === 'function' && parameters === undefined)
    throw new Error('got a function; call it with its parameters, and pass the policy that it returns');
  const made: unknown =
    typeof policy === 'function' ? Reflect.apply(policy, undefined, [parameters ?? {}]) : policy;
  if (!(made instanceof Promise)) return made;
  made.catch(() => undefined); // the caller gets the error below
  throw new Error('got a promise of a policy; await it, and pass the result');
}

function namingOption(what: string, read: () => unknown): unknown {
  try {
    return read();
  } catch (cause) {
    throw new RSerPoolError(ErrorCode.invalidArgument, `${what}: ${describeThrown(cause).message}`, {
      cause,
    });
  }
}
