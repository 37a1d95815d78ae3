import { checkOptions, flag, integer, oneOf, text } from '@rserpool/pool/internal';
import type { KeyReport, RotatedSecret } from './key-report.ts';
import { updateKeys } from './update-keys.ts';

/** Options of {@link makeCredentials}. */
export interface CredentialOptions {
  /** The rules, which replace the folder's `access.txt`. Default: that file, or rules for `registrar`, `server`, `client` and `operator`. */
  readonly access?: string | undefined;
  /** The validity of new certificates in days, 1 to 3,650. Default 365. */
  readonly days?: number | undefined;
  /** Replaces the key and certificate of every identity. */
  readonly renew?: boolean | undefined;
  /** Takes the next of three steps to replace this secret. Every machine needs the files of one step before the next. */
  readonly rotate?: RotatedSecret | undefined;
}

/**
 * Creates credentials for mutual TLS, as `rserpool keys` does: a certificate authority unless the folder has one, and a credential for
 * each identity in its access file. Valid credentials are kept unless you renew or rotate them. If a call fails while it writes, the
 * next call completes its work.
 * @throws `RSerPoolError` with the code `invalid-argument`, before anything is changed.
 * @throws `Error` with Node's `code` if a file operation fails.
 * @example
 * ```ts
 * import { makeCredentials } from 'rserpool/operations';
 *
 * const { credentials } = await makeCredentials('keys', { days: 90 });
 * for (const { identity, folder, isChanged } of credentials)
 *   if (isChanged) console.log(`Deploy ${folder} to the machines of ${identity}`);
 * ```
 */
export async function makeCredentials(folder: string, options: CredentialOptions = {}): Promise<KeyReport> {
  text(folder, 'folder');
  const checks = {
    access: text,
    days: integer(1, 3_650),
    renew: flag,
    rotate: oneOf(['authority', 'state-key']),
  };
  const { access, days = 365, renew = false, rotate } = checkOptions('makeCredentials', options, checks);
  return updateKeys(folder, { access, pool: [], days, renew, rotate });
}
