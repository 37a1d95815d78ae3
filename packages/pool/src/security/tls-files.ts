import { createPrivateKey } from 'node:crypto';
import { createSecureContext } from 'node:tls';
import { certificatesIn, preSharedKeyTls } from '@rserpool/transport';
import type { TlsTransportOptions } from '@rserpool/transport';
import { pemDecoding, readKeyFile, readTextFile, wrongFile } from './text-file.ts';
import type { ReadFile } from './text-file.ts';
import { describeText, looksSecret } from '../options/describe-value.ts';

/** TLS with certificates of your own authority, or with pre-shared keys. The files are read again when they change. */
export interface TlsFiles {
  /** The path of a PEM file with the certificate of this process, followed by any intermediate certificates. Default: none. */
  readonly certificate?: string | undefined;
  /** The path of a PEM file with the private key of that certificate. Default: none. */
  readonly key?: string | undefined;
  /** The path of a PEM file with the certificates of the trusted authorities. Default: the authorities that Node trusts. */
  readonly ca?: string | undefined;
  /**
   * Whether a peer that connects must show a certificate signed by `ca`; with an access file it always must. With false, a server or
   * registrar needs `insecure` to listen beyond loopback. Default: true if `certificate` and `ca` are both set.
   */
  readonly clientCertificates?: boolean | undefined;
  /** The name to expect in the certificate of a peer that this process connects to. Default: the configured host name, or the address. */
  readonly serverName?: string | undefined;
  /** In place of certificates: the path of a file of pre-shared keys, with one `name:hex` in each line. Default: none. */
  readonly pskFile?: string | undefined;
  /** The name of the pre-shared key for outgoing connections. Default: the first name in the file. */
  readonly pskIdentity?: string | undefined;
}

/** What the user calls an option, for error messages. */
type NameOf = (option: keyof TlsFiles) => string;

/**
 * @throws RSerPoolError invalid-argument if options contradict each other, or a file is unreadable or invalid
 * @internal
 */
export function readTlsFiles(files: TlsFiles, nameOf: NameOf, read = readTextFile): TlsTransportOptions {
  const { certificate, key, ca, serverName, pskFile, pskIdentity } = files;
  const { clientCertificates = certificate !== undefined && ca !== undefined } = files;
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
    ...(key !== undefined && { key: read(nameOf('key'), key, pemDecoding) }),
  };
  try {
    // OpenSSL accepts an empty key, and one of another algorithm than the certificate's.
    const [own] = certificatesIn(pem.cert ?? '');
    if (own?.checkPrivateKey(createPrivateKey(pem.key ?? '')) === false)
      throw new Error('the private key does not match the certificate');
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

/** As with {@link TlsFiles}, a server with authorities of its own requires client certificates, unless it says `requestCert: false`. */
export function withClientCertificates(tls: TlsTransportOptions): TlsTransportOptions {
  const { server } = tls;
  if (server?.ca === undefined || server.requestCert !== undefined) return tls;
  return { ...tls, server: { ...server, requestCert: true } };
}

/** Node.js silently ignores whatever is damaged in a list of authorities. */
function readCertificates(option: string, path: string, read: ReadFile): string {
  const pem = read(option, path, pemDecoding);
  try {
    if (certificatesIn(pem).length === 0) throw new Error('the file contains no certificate');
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
      `expected one of ${names.filter((name) => !looksSecret(name)).join(', ')} (${path}), got ${describeText(identity)}`,
    );
  return preSharedKeyTls({ identity, key, keyOf: (name) => keys.get(name) });
}
