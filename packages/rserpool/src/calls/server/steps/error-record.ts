// What the journal holds of a step's CallError. A replay may run in a process that has never seen the error's class, so classes are recorded
// by name, and are matched when the handler uses `instanceof`.
import type { CallError } from '../../call-error.ts';
import type { EncodedOutcome } from './step-log.ts';

export interface ClassRecord {
  readonly name: string;
  readonly methods: readonly string[];
  readonly formatters?: readonly string[];
  readonly statics?: readonly string[];
}

export interface ErrorRecord {
  readonly code: string;
  readonly message: string;
  readonly data: unknown;
  /** The error's subclasses of CallError, most derived first. Release 0.4 wrote neither these nor `fields`. */
  readonly classes?: readonly ClassRecord[];
  /** The values of its other properties, including those of its subclasses' prototypes. */
  readonly fields?: Readonly<Record<string, unknown>>;
  /** The names in `fields` that loggers do not see: getters, and inherited or non-enumerable properties. */
  readonly hidden?: readonly string[];
}

/** What an error's classes contribute to its record. */
export interface ErrorShape {
  readonly classes: readonly ClassRecord[];
  readonly hidden: readonly string[];
  /** Fields of a copy, which may not be enumerable. */
  readonly copiedFields: readonly string[];
  /** The instance that the application constructed. Undefined in a replay. */
  readonly original: EncodedOutcome['thrown'];
}

/** A later step may throw a copy again, whose prototypes do not show its classes. */
export const shapesOfCopies = new WeakMap<CallError, ErrorShape>();
