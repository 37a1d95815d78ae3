import { meantName } from '@rserpool/pool-engine';

/** `./mine.mjs:choices=2:sticky=true`, as `--policy-module` and the simulator take a policy. */
export interface PolicySource {
  readonly path: string;
  /** As they were written. */
  readonly parameters: ReadonlyMap<string, string>;
}

/** Captures the path. A colon that a further part of a path follows is part of a folder's name. */
const parametersStart = /^(.*?\.[mc]?[jt]s)[:?][^/\\=]*(?:=|$)/s;

/** @throws RangeError if what follows the path is not a list of parameters */
export function readPolicySource(text: string): PolicySource {
  const path = parametersStart.exec(text)?.[1] ?? text;
  const parameters = new Map<string, string>();
  if (path === text) return { path, parameters };
  for (const entry of text.slice(path.length).split(/(?=:)/)) {
    const [, name, value] = /^:([A-Za-z_$][\w$]*)=([^\p{C}]+)$/u.exec(entry) ?? [];
    if (name === undefined || value === undefined)
      throw new RangeError(`${text}: expected parameters in the form ${path}:NAME=VALUE:NAME=VALUE`);
    if (parameters.has(name)) throw new RangeError(`${text}: expected ${name} only once`);
    parameters.set(name, value);
  }
  return { path, parameters };
}

/**
 * Calls the function that a policy's file exports. A parameter that it does not read would give the same results for every value, so
 * that is an error.
 * @param defaults the file's export `parameters`, which also gives each its type
 */
export async function makePolicy(
  make: (parameters: object) => unknown,
  defaults: unknown,
  given: PolicySource['parameters'],
): Promise<unknown> {
  const values = new Map<string, unknown>(Object.entries(defaults ?? {}));
  for (const [name, text] of given) {
    if (!values.has(name)) throw unknownParameter(name, [...values.keys()]);
    values.set(name, readValue(name, text, values.get(name)));
  }
  const unread = new Set(given.keys());
  const parameters = {};
  for (const [name, value] of values) {
    const get = (): unknown => {
      unread.delete(name);
      return value;
    };
    Object.defineProperty(parameters, name, { get, enumerable: true });
  }
  const policy = await make(parameters);
  const [name] = unread;
  if (name === undefined) return policy;
  throw new RangeError(
    `${name} is not used: expected the default export to read it at once, as ({ ${name} }) => … does`,
  );
}

function unknownParameter(name: string, known: readonly string[]): RangeError {
  const expected =
    known.length === 0
      ? `the file lacks \`export const parameters = { ${name}: DEFAULT }\``
      : `expected ${meantName(name, known) ?? known.join(' or ')}`;
  return new RangeError(`unknown parameter '${name}': ${expected}`);
}

function readValue(name: string, text: string, initial: unknown): unknown {
  if (typeof initial === 'string') return text;
  if (typeof initial === 'number') {
    if (text.trim() !== '' && !Number.isNaN(Number(text))) return Number(text);
    throw new RangeError(`${name}: expected a number, got '${text}'`);
  }
  if (typeof initial !== 'boolean')
    throw new RangeError(`${name}: expected a number, a string or a boolean as its default`);
  if (text === 'true' || text === 'false') return text === 'true';
  throw new RangeError(`${name}: expected true or false, got '${text}'`);
}
