import { existsSync } from 'node:fs';
import { pathToFileURL } from 'node:url';
import type { Policy, PolicyDefinition } from 'rserpool';
import { callPolicy, describeThrown, wrongResult } from 'rserpool/internal';
import { makePolicy, readPolicySource } from './policy-parameters.ts';

/** What an element knows about itself. */
export interface ElementStatus {
  readonly sessions: number;
  readonly maxSessions: number;
  /** Calculations per second for the calculation service, real or simulated; 1 for other services. */
  readonly capacity: number;
}

/**
 * The default export of a file with a custom policy, or what that export returns if it is a function of the file's `parameters`.
 * Registrars, elements and the simulator load the same file.
 */
export interface PolicyModule extends PolicyDefinition {
  /** What an element reports whenever a session begins or ends. The order reads it as `policy.data`. Default: nothing. */
  report?(status: ElementStatus): Uint8Array;
}

/**
 * The policy that an element registers, or what `onError` returns.
 * @param onError gets the module's exception, or a TypeError if it would not accept its own report
 */
export function reportedPolicy<Fallback>(
  module: PolicyModule,
  status: ElementStatus,
  onError: (error: unknown) => Fallback,
): Policy | Fallback {
  const check = (data: unknown): Policy | Fallback => {
    if (!(data instanceof Uint8Array)) throw wrongResult('a Uint8Array', 'report', data);
    // A copy, as the network makes one: the module may reuse its buffer.
    const policy = { name: 'other', type: module.type, data: new Uint8Array(data) } as const;
    const checkVerdict = (isAccepted: unknown): Policy => {
      if (isAccepted === true) return policy;
      if (isAccepted !== false) throw wrongResult('true or false', 'accepts', isAccepted);
      throw new TypeError(`policy ${module.name}: accepts() refuses the ${data.length} bytes of report()`);
    };
    return callPolicy(() => module.accepts(policy), checkVerdict, onError);
  };
  return callPolicy(
    () => (module.report === undefined ? new Uint8Array() : module.report(status)),
    check,
    onError,
  );
}

/**
 * Imports a policy: `./mine.mjs`, or with parameters `./mine.mjs:choices=2`.
 * @throws RangeError that names the file and what is wrong with it; an exception of the file is its cause
 */
export async function loadPolicyModule(source: string): Promise<PolicyModule> {
  const { path, parameters } = existsSync(source)
    ? { path: source, parameters: new Map<string, string>() }
    : readPolicySource(source);
  try {
    if (!existsSync(path)) throw new Error('no such file');
    const imported = (await import(pathToFileURL(path).href)) as { default?: unknown; parameters?: unknown };
    let module = imported.default;
    if (typeof module === 'function') {
      const defaults: unknown = imported.parameters ?? Reflect.get(module, 'parameters'); // CommonJS
      module = await makePolicy(module as (parameters: object) => unknown, defaults, parameters);
    } else if (parameters.size > 0)
      throw new Error('it takes no parameters: expected a default export that is a function of them');
    checkPolicyModule(module);
    return module;
  } catch (cause) {
    // Node does not tell an importer the line of a syntax error.
    const advice = cause instanceof SyntaxError ? `; 'node ${path}' shows the line` : '';
    throw new RangeError(`${path}: ${describeThrown(cause).message}${advice}`, { cause });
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
