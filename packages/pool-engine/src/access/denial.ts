import { CauseCode, printable, textBytes, textFromBytes } from '@rserpool/wire';
import type { ErrorCause } from '@rserpool/wire';

const maxDenialCharacters = 500;

/** A rejection for security reasons (RFC 5354 section 3.12.10). The RFC gives it no data; ours says why. */
export function denialCause(text: string): ErrorCause {
  return { code: CauseCode.securityRejection, data: textBytes(text) };
}

/** The reason in such a cause; undefined if there is none. */
export function denialIn(causes: readonly ErrorCause[]): string | undefined {
  const cause = causes.find(({ code, data }) => code === CauseCode.securityRejection && data.length > 0);
  return cause && printable((textFromBytes(cause.data) ?? 'access denied').slice(0, maxDenialCharacters));
}

/** Why two components must not work together; undefined if they may, as when one of them names no operation scope. */
export function scopeConflict(own: string | undefined, other: string | undefined): string | undefined {
  if (own === other || own === undefined || other === undefined) return undefined;
  return `the operation scopes differ: '${own}' refuses '${other}'`;
}

/**
 * The same for a server or another registrar at a registrar. Those add entries to the handlespace, so they must name its operation scope,
 * whereas clients and operators need not.
 */
export function memberScopeConflict(
  own: string | undefined,
  other: string | undefined,
  member: 'servers' | 'registrars',
): string | undefined {
  if (own === undefined || other !== undefined) return scopeConflict(own, other);
  return `the registrar has the scope '${own}', and refuses ${member} without one; if they belong there, give them RSERPOOL_SCOPE=${own}, --scope or the option 'scope'`;
}
