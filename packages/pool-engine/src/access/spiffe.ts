// A SPIFFE ID in a certificate's URI name grants access only if the certificate is a valid X509-SVID. The transport validates that.
import type { Association } from '../port/association.ts';

/** What a peer has proved by TLS. A peer with a pre-shared key has only an identity. */
export type ProvedNames = Pick<Association, 'identity' | 'names' | 'svidProblem'>;

/** The identity and the alternative names that access rules may match. A common name is an ordinary identity, whatever it spells. */
export function usableNames(peer: ProvedNames): { identity: string | undefined; names: readonly string[] } {
  const { identity, names = [], svidProblem } = peer;
  if (svidProblem === undefined) return { identity, names };
  const isUnprovedIdentity = names.some((name) => isSpiffeId(name) && name === `URI:${identity}`);
  return {
    identity: isUnprovedIdentity ? undefined : identity,
    names: names.filter((name) => !isSpiffeId(name)),
  };
}

/** Explains why {@link usableNames} has dropped a name; undefined if it has dropped none. */
export function spiffeProblem({ names = [], svidProblem }: ProvedNames): string | undefined {
  if (svidProblem === undefined || !names.some(isSpiffeId)) return undefined;
  return `its certificate is not a valid X509-SVID: ${svidProblem}`;
}

function isSpiffeId(name: string): boolean {
  return /^URI:spiffe:/i.test(name);
}
