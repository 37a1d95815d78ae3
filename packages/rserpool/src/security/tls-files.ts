import { createPrivateKey } from 'node:crypto';
import { createSecureContext } from 'node:tls';
import { certificatesIn, preSharedKeyTls } from '@rserpool/transport';
import type { TlsTransportOptions } from '@rserpool/transport';
import { readKeyFile, readTextFile, wrongFile } from './text-file.ts';
import type { ReadFile } from './text-file.ts';

/** TLS with certificates of your own authority, or with pre-shared keys. The files are read again when they change. */
export interface TlsFiles {
  /** PEM certificate of this process, followed by intermediate certificates. */
  readonly certificate?: string | undefined;
  /** PEM private key of the certificate. */
  readonly key?: string | undefined;
  /** PEM certificates of trusted authorities. Default: those of Node.js. */
  readonly ca?: string | undefined;
  /** Require client certificates signed by `ca`. Default: only with an access file. */
  readonly clientCertificates?: boolean | undefined;
  /** Expected name in server certificates. Default: the configured host name, or the address. */
  readonly serverName?: string | undefined;
  /** Pre-shared keys instead of certificates; each line is name:hex. */
  readonly pskFile?: string | undefined;
  /** Name of the key for outgoing connections. Default: the first in the file. */
  readonly pskIdentity?: string | undefined;
}

/** What the user calls an option, for error messages. */
type NameOf = (option: keyof TlsFiles) => string;

/**
 * @throws RSerPoolError invalid-argument if options contradict each other, or a file is unreadable or invalid
 * @internal
 */
export function readTlsFiles(files: TlsFiles, nameOf: NameOf, read = readTextFile): TlsTransportOptions {
  const { certificate, key, ca, clientCertificates = false, serverName, pskFile, pskIdentity } = files;
  if (pskFile !== undefined) {
    if (clientCertificates || (certificate ?? key ?? ca ?? serverName) !== undefined)
      throw wrongFile(nameOf('pskFile'), 'expected either certificates or pre-shared keys, got both');
    return preSharedKeys(pskFile, pskIdentity, nameOf, read);
  }
  if (pskIdentity !== undefined) throw wrongFile(nameOf('pskIdentity'), `expected ${nameOf('pskFile')} too`);
  if ((certificate === undefined) !== (key === undefined))
    throw wrongFile(`${nameOf('certificate')}, ${nameOf('key')}`, 'expected both or none');
  if (clientCertificates && ca === undefined)
    throw wrongFile(nameOf('clientCertificates'), `expected ${nameOf('ca')} too`);
  const pem = {
    ...(ca !== undefined && { ca: readCertificates(nameOf('ca'), ca, read) }),
    ...(certificate !== undefined && { cert: readCertificates(nameOf('certificate'), certificate, read) }),
    ...(key !== undefined && { key: read(nameOf('key'), key) }),
  };
  try {
    // OpenSSL accepts an empty key, and one of another algorithm than the certificate's.
    const [own] = certificatesIn(pem.cert ?? '');
    if (own?.checkPrivateKey(createPrivateKey(pem.key ?? '')) === false)
      throw new Error('it belongs to another one');
    createSecureContext(pem); // finds mistakes now, and not when the first connection opens
  } catch (cause) {
    throw wrongFile(nameOf('key'), `expected the PEM key of ${certificate}, got '${key}'`, cause);
  }
  const client = serverName === undefined ? pem : { ...pem, servername: serverName };
  if (certificate === undefined) return { client };
  return {
    client,
    server: { ...pem, ...(clientCertificates && { requestCert: true, rejectUnauthorized: true }) },
  };
}

/** Node.js silently ignores whatever is damaged in a list of authorities. */
function readCertificates(option: string, path: string, read: ReadFile): string {
  const pem = read(option, path);
  try {
    if (certificatesIn(pem).length === 0) throw new Error('there is none');
  } catch (cause) {
    throw wrongFile(option, `expected PEM certificates, got '${path}'`, cause);
  }
  return pem;
}

function preSharedKeys(
  path: string,
  chosen: string | undefined,
  nameOf: NameOf,
  read: ReadFile,
): TlsTransportOptions {
  const keys = readKeyFile(nameOf('pskFile'), path, read);
  const names = [...keys.keys()];
  const identity = chosen ?? names[0] ?? '';
  const key = keys.get(identity);
  if (key === undefined)
    throw wrongFile(
      nameOf('pskIdentity'),
      `expected one of ${names.join(', ')} (${path}), got '${identity}'`,
    );
  return preSharedKeyTls({ identity, key, keyOf: (name) => keys.get(name) });
}
