// Inputs that are checked by schemas of any library that follows https://standardschema.dev (zod, valibot, arktype and others).
import { wrongArgument } from '../../options/check-options.ts';
import { CallError } from '../call-error.ts';

/** A schema of any such library: the part of the interface that is needed here. */
export interface StandardSchema<Output = unknown> {
  /** Each library brings this. */
  readonly '~standard': {
    /** Of the specification. */
    readonly version: 1;
    /** Checks a value. */
    readonly validate: (value: unknown) => SchemaResult<Output> | Promise<SchemaResult<Output>>;
  };
}

/** What a schema says of a value. */
export type SchemaResult<Output> =
  | {
      /** It is right. The schema may have added defaults, or converted something. */
      readonly value: Output;
      /** There are none. */
      readonly issues?: undefined;
    }
  | {
      /** What is wrong with it. */
      readonly issues: readonly SchemaIssue[];
    };

/** One thing that is wrong with a value. */
export interface SchemaIssue {
  /** For people. */
  readonly message: string;
  /** Where it is: names of properties and indexes, or objects that have these as `key`. */
  readonly path?: readonly (PropertyKey | SchemaPathSegment)[] | undefined;
}

interface SchemaPathSegment {
  readonly key: PropertyKey;
}

/** Schemas by the name of their method. What a schema returns has to fit the method's parameter. */
export type Inputs<H> = H extends new () => infer S ? InputsOf<S> : InputsOf<H>;
type InputsOf<T> = {
  readonly [K in keyof T as T[K] extends AnyFunction ? K : never]?:
    StandardSchema<T[K] extends (...args: infer A) => unknown ? A[0] : never> | undefined;
};
type AnyFunction = (...args: never) => unknown;

/** @throws RSerPoolError invalid-argument for a schema without a method, or something else than a schema */
export function schemasOf(
  inputs: object,
  methods: ReadonlyMap<string, unknown>,
): Map<string, StandardSchema> {
  const schemas = new Map<string, StandardSchema>();
  const given: [string, unknown][] = Object.entries(inputs);
  for (const [name, schema] of given) {
    if (schema === undefined) continue;
    if (!methods.has(name))
      throw wrongArgument('inputs', `one of the methods ${[...methods.keys()].join(', ')}`, name);
    if (!isSchema(schema))
      throw wrongArgument(`inputs.${name}`, 'a schema of a library that follows standardschema.dev', schema);
    schemas.set(name, schema);
  }
  return schemas;
}

function isSchema(value: unknown): value is StandardSchema {
  if ((typeof value !== 'object' && typeof value !== 'function') || value === null) return false; // arktype's are functions
  const standard: unknown = '~standard' in value ? value['~standard'] : undefined;
  return typeof standard === 'object' && standard !== null && 'validate' in standard;
}

/**
 * The input as the handler gets it.
 * @throws CallError invalid-input, with the issues as data
 */
export async function checkedInput(schema: StandardSchema, method: string, input: unknown): Promise<unknown> {
  const result = await schema['~standard'].validate(input);
  if (result.issues === undefined) return result.value;
  const issues = result.issues.map(({ message, path = [] }) => ({
    message,
    path: path.map((part) => String(typeof part === 'object' ? part.key : part)),
  }));
  const text = issues.map(({ message, path }) => `${['input', ...path].join('.')}: ${message}`).join('; ');
  throw new CallError('invalid-input', `${method}: ${text}`, { data: issues });
}
