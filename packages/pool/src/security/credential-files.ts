// Apart from credential.ts, so that `rserpool/rpc/handler` can read a state key without loading TLS.
import { existsSync } from 'node:fs';
import { join } from 'node:path';
import { looksLikePath, readTextFile, wrongFile } from './text-file.ts';

/** The files of a credential. The first three are named as in a Kubernetes secret of cert-manager. @internal */
export const credentialFiles = {
  certificate: 'tls.crt',
  key: 'tls.key',
  ca: 'ca.crt',
  access: 'access.txt',
  stateKey: 'state.key',
} as const;

/** The keys that protect the state of sessions, written as RSERPOOL_KEY is, but without `none`. Only the credentials of servers have them. */
export function credentialStateKey(
  { credential }: { readonly credential?: string | undefined },
  read = readTextFile,
): string | undefined {
  const path = credential && join(credential, credentialFiles.stateKey);
  if (path === undefined || !existsSync(path)) return undefined;
  const keys = read('credential', path)
    .split(/[\s,;'"]+/)
    .filter(Boolean);
  // The message API reads this file too, and has no cookies that were sealed without a key.
  if (keys.includes('none'))
    throw wrongFile(
      'credential',
      `${path}: a key file cannot list 'none'; set RSERPOOL_KEY to 'KEY,none' instead`,
    );
  if (keys.length === 0 || !keys.every((key) => /^[\da-f]{64}$/i.test(key)))
    throw wrongFile('credential', `${path}: expected keys of 64 hexadecimal digits`);
  return keys.join(',');
}

/** Explains why {@link credentialStateKey} has found no key in this folder. @internal */
export function whyNoStateKey(credential: string): string {
  const folder = looksLikePath(credential)
    ? `the credential folder '${credential}'`
    : 'the credential folder';
  const problem = existsSync(credential) ? `has no file ${credentialFiles.stateKey}` : 'does not exist';
  return `${folder} ${problem}. Set RSERPOOL_CREDENTIAL or the option 'credential' to a server's folder, such as keys/server`;
}
