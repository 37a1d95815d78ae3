import { type ErrorCode, RSerPoolError } from '@rserpool/pool';

/** An RSerPoolError whose text the command prints without the code, since its exit code says the same. */
export class OperationError extends RSerPoolError {
  readonly text: string;

  constructor(code: ErrorCode, text: string, options?: { cause?: unknown }) {
    super(code, text, options);
    this.text = text;
  }
}
