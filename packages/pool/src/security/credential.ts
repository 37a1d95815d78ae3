import { join } from 'node:path';
import { AccessRules } from '@rserpool/pool-engine';
import { splitLines } from '@rserpool/runtime/text';
import type { TlsTransportOptions } from '@rserpool/transport';
import { credentialFiles, credentialStateKey } from './credential-files.ts';
import { readTextFile, wrongFile } from './text-file.ts';
import type { ReadFile } from './text-file.ts';
import { readTlsFiles } from './tls-files.ts';
import type { TlsFiles } from './tls-files.ts';

/**
 * Authentication, encryption and authorization for servers, clients and registrars. Files are reloaded when they change. An invalid
 * file is an `invalid-argument` error when it is first read; on a reload it is logged, and the last valid files stay in use.
 * @example
 * ```ts
 * import { PoolUser, Registrar } from 'rserpool';
 *
 * // `rserpool keys` or `makeCredentials` creates these folders.
 * const registrar = await Registrar.start({ credential: 'keys/registrar' });
 * const client = new PoolUser({ credential: 'keys/client', registrars: [registrar.asapAddress] });
 * ```
 */
export interface SecurityOptions {
  /**
   * A folder that `rserpool keys` has made, such as `keys/server`. All connections then use mutual TLS, and the folder's access file is
   * enforced. The files are read again when they change. Default: RSERPOOL_CREDENTIAL, or none, which leaves connections unencrypted unless
   * `tlsFiles` or `tls` is set.
   */
  readonly credential?: string;
  /**
   * The path of an access file, which says what each TLS identity may do; everything else is denied. This needs TLS. Default:
   * RSERPOOL_ACCESS, or the access file of the credential.
   */
  readonly access?: string;
  /**
   * In place of `credential`: your own certificate files or pre-shared keys. Default: RSERPOOL_TLS_CERTIFICATE, RSERPOOL_TLS_PSK_FILE and
   * so on, one variable for each field.
   */
  readonly tlsFiles?: TlsFiles;
}

/** What the files of {@link SecurityOptions} say. */
export interface Secrets {
  readonly tls: TlsTransportOptions | undefined;
  readonly rules: AccessRules | undefined;
  readonly stateKey: string | undefined;
}

/** @throws RSerPoolError invalid-argument */
export function readSecrets(options: SecurityOptions, read: ReadFile): Secrets {
  const { credential, tlsFiles } = options;
  const { access = credential && join(credential, credentialFiles.access) } = options;
  const needsNames = access !== undefined && tlsFiles?.certificate !== undefined;
  if (needsNames && tlsFiles.ca === undefined)
    throw wrongFile(
      'access',
      'an access file needs a CA certificate to verify identities (tlsFiles.ca, --tls-ca)',
    );
  const files = needsNames ? { ...tlsFiles, clientCertificates: true } : tlsFiles;
  return {
    tls:
      credential === undefined
        ? files && readTlsFiles(files, (name) => `tlsFiles.${name}`, read)
        : credentialTls(credential, read),
    rules: access === undefined ? undefined : readAccessFile(access, read),
    stateKey: credentialStateKey(options, read),
  };
}

/** @throws RSerPoolError invalid-argument @internal */
export function readAccessFile(path: string, read = readTextFile): AccessRules {
  const text = read('access', path);
  try {
    return new AccessRules(splitLines(text));
  } catch (cause) {
    throw wrongFile('access', path, cause);
  }
}

function credentialTls(folder: string, read: ReadFile): TlsTransportOptions {
  const files = {
    certificate: join(folder, credentialFiles.certificate),
    key: join(folder, credentialFiles.key),
    ca: join(folder, credentialFiles.ca),
    clientCertificates: true,
  };
  const tls = readTlsFiles(
    files,
    () => "credential (a folder of 'rserpool keys', such as keys/server)",
    read,
  );
  // Servers get their addresses when they start. So a peer is judged by the role of its name in the access file, wherever it is.
  return { ...tls, client: { ...tls.client, checkServerIdentity: () => undefined } };
}
