import type { Host } from '@rserpool/pool-engine';
import { abandonment } from '../audit-log.ts';
import { callFailures } from '../call-failures.ts';
import type { CallFailure } from '../call-failures.ts';
import { renewalOf } from '../call-messages.ts';
import type { CallHead } from '../call-messages.ts';
import type { EncodedValue } from '../values.ts';
import type { HostedSession } from './hosted-session.ts';

/** Applies the options of a `save` call to its session. @returns the failure, if the session cannot be saved with them */
export function prepareSave(
  session: HostedSession,
  head: CallHead,
  input: EncodedValue,
  host: Host,
): CallFailure | undefined {
  const renewal = renewalOf(input);
  if (renewal?.abandon === true && session.runsSteps)
    return {
      code: callFailures.unfinished,
      message:
        "save: a stream with steps cannot be abandoned while it is open. Stop it first, with 'break' or its signal.",
    };
  if (head.page !== undefined) session.keepAge();
  if (renewal?.abandon === true) {
    const { method, key } = session.kept?.openCalls.unfinished ?? {};
    // In a named session, only the holder knows whether this state gets stored.
    if (method !== undefined && session.named === undefined)
      host.log('warn', abandonment.event, { text: abandonment.text, method, key });
    session.kept?.setOpenCalls({ unfinished: undefined });
  }
  if (renewal?.fresh === true) session.history?.renew(host);
  // A page that pays again under its own `key` must not be charged again.
  else if (renewal !== undefined) session.history?.rename(host);
  return undefined;
}
