import { createPrivateKey, X509Certificate } from 'node:crypto';
import { createSecureContext } from 'node:tls';
import { type Log, WatchedFiles } from '@rserpool/pool';
import { pemDecoding } from '@rserpool/pool/internal';
import { checkOption, readOptionFile, wrongOption } from '../settings/option-file.ts';

const certificateOption = '--sip-tls-certificate';
const keyOption = '--sip-tls-key';

interface Pem {
  readonly cert: string;
  readonly key: string;
}

/**
 * The certificate and key for SIP over TLS, from files that are read again when they change.
 * @throws CommandError usage
 */
export function watchedCertificate(
  certificatePath: string | undefined,
  givenKeyPath: string | undefined,
  log: Log,
): (() => Pem) | undefined {
  const keyPath = givenKeyPath ?? certificatePath;
  if (keyPath === undefined) return undefined;
  if (certificatePath === undefined)
    throw wrongOption(keyOption, `expected together with ${certificateOption}`);
  const files = new WatchedFiles<Pem>((read, before) => {
    const readPem = (option: string, path: string): string => read(option, path, pemDecoding);
    const cert = readOptionFile(certificateOption, certificatePath, readPem);
    const key = readOptionFile(keyOption, keyPath, readPem);
    if (!cert.includes('BEGIN CERTIFICATE'))
      throw wrongOption(certificateOption, `expected a PEM certificate in ${certificatePath}`);
    if (!key.includes('PRIVATE KEY'))
      throw wrongOption(keyOption, `expected a PEM private key in ${keyPath}`);
    checkOption(certificateOption, () => {
      createSecureContext({ cert, key });
      if (before !== undefined) checkRenewal({ cert, key });
    });
    return { cert, key };
  }, log);
  return () => files.value;
}

/** OpenSSL takes a key of another type, and any dates; only the phones would then fail. */
function checkRenewal({ cert, key }: Pem): void {
  const certificate = new X509Certificate(cert);
  const { validFrom, validTo } = certificate;
  if (!certificate.checkPrivateKey(createPrivateKey(key)))
    throw new Error('the key is not that of the certificate');
  if (Date.now() < Date.parse(validFrom) || Date.now() > Date.parse(validTo))
    throw new Error(`the certificate is valid only from ${validFrom} to ${validTo}`);
}
