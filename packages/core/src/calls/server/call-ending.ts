import { callFailures } from '../call-failures.ts';
import type { CallFailure } from '../call-failures.ts';

/** How a call can end at one server, as its caller sees it. docs/metrics.md explains each. */
export const callEndings = ['ok', 'declined', 'failed', 'timeout', 'refused', 'cancelled', 'moved'] as const;

export type CallEnding = (typeof callEndings)[number];

const faults = new Set<string>([
  callFailures.failed,
  callFailures.notData,
  callFailures.stateTooLarge,
  callFailures.streamDiverged,
]);

/** Other codes are the application's own answers, or mistakes of the caller. */
export function endingOf({ code, chosen, done }: CallFailure): CallEnding {
  if (code === 'timeout') return 'timeout';
  if (code === callFailures.overloaded) return 'refused';
  if (code === callFailures.unfinished) return done === undefined ? 'declined' : 'failed';
  return faults.has(code) && chosen !== true ? 'failed' : 'declined';
}
