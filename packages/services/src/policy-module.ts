import { existsSync } from 'node:fs';
import { pathToFileURL } from 'node:url';
import type { Policy, PolicyDefinition } from 'rserpool';

/** What an element knows about itself. */
export interface ElementStatus {
  readonly sessions: number;
  readonly maxSessions: number;
  /** Calculations per second for the calculation service, real or simulated; 1 for other services. */
  readonly capacity: number;
}

/** The default export of a file with a custom policy. Registrars, elements and the simulator load the same file. */
export interface PolicyModule extends PolicyDefinition {
  /** What an element reports whenever a session begins or ends. The order reads it as `policy.data`. Default: nothing. */
  report?(status: ElementStatus): Uint8Array;
}

/** The policy that an element registers. @throws TypeError if the module would not accept its own report */
export function reportedPolicy(module: PolicyModule, status: ElementStatus): Policy {
  const data: unknown = module.report === undefined ? new Uint8Array() : module.report(status);
  if (!(data instanceof Uint8Array))
    throw new TypeError(`policy ${module.name}: expected a Uint8Array from report(), got ${typeof data}`);
  // A copy, as the network makes one: the module may reuse its buffer.
  const policy = { name: 'other', type: module.type, data: new Uint8Array(data) } as const;
  if (module.accepts(policy)) return policy;
  throw new TypeError(`policy ${module.name}: accepts() refuses the ${data.length} bytes of report()`);
}

let loads = 0;

/**
 * Imports a policy. Each call evaluates the file anew, so that its variables do not carry over from one simulation to the next.
 * @throws RangeError that names the file and what is wrong with it
 */
export async function loadPolicyModule(path: string): Promise<PolicyModule> {
  try {
    if (!existsSync(path)) throw new Error('no such file');
    const imported = (await import(`${pathToFileURL(path).href}?${loads++}`)) as { default?: unknown };
    checkPolicyModule(imported.default);
    return imported.default;
  } catch (cause) {
    throw new RangeError(`${path}: ${cause instanceof Error ? cause.message : String(cause)}`, { cause });
  }
}

function checkPolicyModule(module: unknown): asserts module is PolicyModule {
  if (typeof module !== 'object' || module === null)
    throw new Error('expected a default export with name, type, accepts, createOrder and report');
  const members = { name: 'string', type: 'number', accepts: 'function', createOrder: 'function' };
  for (const [name, kind] of Object.entries(members))
    if (typeof Reflect.get(module, name) !== kind) throw new Error(`expected '${name}' as a ${kind}`);
  const type = Number(Reflect.get(module, 'type'));
  if (!Number.isInteger(type) || type < 0x8000_0000 || type > 0xffff_ffff)
    throw new Error(`expected 'type' from 0x80000000 to 0xffffffff, got 0x${type.toString(16)}`);
}
