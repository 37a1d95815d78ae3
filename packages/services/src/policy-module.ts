import { existsSync } from 'node:fs';
import { pathToFileURL } from 'node:url';
import { describeThrown } from '@rserpool/pool-engine';
import type { PolicyModule } from '@rserpool/pool';
import { assertPolicyModule, isPolicyDefinition, policyExportsOf } from '@rserpool/pool/internal';
import { makePolicy, readPolicySource } from './policy-parameters.ts';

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
    const imported: unknown = await import(pathToFileURL(path).href);
    const { policy, parameters: defaults } = policyExportsOf(imported);
    const exportsNoPolicy = policy === imported && !isPolicyDefinition(imported);
    let module = exportsNoPolicy ? undefined : policy;
    if (typeof module === 'function')
      module = await makePolicy(module as (parameters: object) => unknown, defaults, parameters);
    else if (parameters.size > 0)
      throw new Error('it takes no parameters: expected a default export that is a function of them');
    assertPolicyModule(module);
    return module;
  } catch (cause) {
    throw new RangeError(`${path}: ${describeThrown(cause).message}${adviceOn(cause, path)}`, { cause });
  }
}

function adviceOn(cause: unknown, path: string): string {
  // Node does not tell an importer the line of a syntax error.
  if (cause instanceof SyntaxError) return `; 'node ${path}' shows the line`;
  const isUnknownType =
    cause instanceof Error && 'code' in cause && cause.code === 'ERR_UNKNOWN_FILE_EXTENSION';
  return isUnknownType ? '; compile it to JavaScript for this version of Node' : '';
}
