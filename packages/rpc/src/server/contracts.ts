// Inputs that are checked by schemas of any library that follows https://standardschema.dev (zod, valibot, arktype and others).
import { wrongArgument } from '@rserpool/pool/internal';
import { CallError } from '../calls/call-error.ts';

/** The part of the Standard Schema interface that the option `inputs` uses. Zod, Valibot and ArkType implement it. */
export interface StandardSchema<Output = unknown> {
  /** The Standard Schema properties, which the schema library provides. */
  readonly '~standard': {
    /** The version of the Standard Schema specification. */
    readonly version: 1;
    /** Checks a value. */
    readonly validate: (value: unknown) => SchemaResult<Output> | Promise<SchemaResult<Output>>;
  };
}

/** The result of a validation. */
export type SchemaResult<Output> =
  | {
      /** The validated value, with the schema's defaults and conversions applied. */
      readonly value: Output;
      /** Absent if the value is valid. */
      readonly issues?: undefined;
    }
  | {
      /** The validation errors. */
      readonly issues: readonly SchemaIssue[];
    };

/** One validation error. */
export interface SchemaIssue {
  /** A human-readable description of the error. */
  readonly message: string;
  /** The path to the invalid value: property names and indexes, or objects that have these as `key`. */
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
