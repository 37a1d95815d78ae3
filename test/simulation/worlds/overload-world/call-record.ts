import type { PlannedCall } from './planned-calls.ts';

/** What has become of a call. Its times count from the start of the load. */
export interface CallRecord extends PlannedCall {
  /** Whether a server has begun its work. */
  hasRun: boolean;
  /** `ok`, the code of its error, or `open` while it has not ended. */
  code: string;
  endedAtMs: number;
}
