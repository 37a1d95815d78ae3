import { CauseCode, printable, textBytes, textFromBytes } from '@rserpool/wire';
import type { ErrorCause } from '@rserpool/wire';

const maxTextCharacters = 200;

/**
 * Refuses a request since a custom policy has failed. The code is lack of resources (RFC 5354 section 3.12.7), after which servers and
 * clients try again. The RFC gives it no data; ours names the policy. The exception itself stays in the registrar's log.
 */
export function policyFailureCause(policyName: string): ErrorCause {
  const text = `policy ${policyName} has failed at the registrar, whose log has the stack`;
  return { code: CauseCode.lackOfResources, data: textBytes(text) };
}

/** The text of such a cause; undefined if there is none. */
export function policyFailureIn(causes: readonly ErrorCause[]): string | undefined {
  const cause = causes.find(({ code, data }) => code === CauseCode.lackOfResources && data.length > 0);
  const text = cause && textFromBytes(cause.data);
  return text?.startsWith('policy ') === true ? printable(text.slice(0, maxTextCharacters)) : undefined;
}
