// A SPIFFE ID grants access only if it comes from a valid X509-SVID. The transport validates the certificate.
import type { Association } from '../port/association.ts';

/** What a peer has proved by TLS. A peer with a pre-shared key has only an identity. */
export type ProvedNames = Pick<Association, 'identity' | 'names' | 'svidProblem'>;

/** The identity and the alternative names that access rules may match. */
export function usableNames(peer: ProvedNames): { identity: string | undefined; names: readonly string[] } {
  const { identity, names = [], svidProblem } = peer;
  return {
    identity: hasUnprovedIdentity(peer) ? undefined : identity,
    names: svidProblem === undefined ? names : names.filter((name) => !/^URI:spiffe:/i.test(name)),
  };
}

/** Explains why {@link usableNames} has dropped a name; undefined if it has dropped none. */
export function spiffeProblem(peer: ProvedNames): string | undefined {
  const { identity, names } = usableNames(peer);
  if (identity === peer.identity && names.length === (peer.names?.length ?? 0)) return undefined;
  return peer.svidProblem === undefined
    ? 'its common name differs from its SPIFFE ID'
    : `its certificate is not a valid X509-SVID: ${peer.svidProblem}`;
}

/** A common name can spell any SPIFFE ID, but only the URI name proves one (X509-SVID section 2). */
function hasUnprovedIdentity({ identity = '', names = [], svidProblem }: ProvedNames): boolean {
  if (!/^spiffe:/i.test(identity)) return false;
  return (
    svidProblem !== undefined || names.some((name) => name.startsWith('URI:') && name !== `URI:${identity}`)
  );
}
