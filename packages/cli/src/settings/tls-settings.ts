import { readTlsFiles, type TlsFiles } from '@rserpool/pool';
import { keyFileForm, wrongOption } from './option-file.ts';
import { writtenName } from './read-settings.ts';
import { flag, negatableFlag, type SettingValues, text } from './setting.ts';

/** Settings of TLS, for all associations in both directions (RFC 5352 section 9.2, RFC 5353 section 6.2). */
export const tlsSettings = {
  credential: text('<folder>', 'use mutual TLS and roles, with a folder that `rserpool keys` has made'),
  access: text('<file>', "who may do what; everything else is denied (default: the credential's file)"),
  tls: flag('use TLS (implied by the other --tls-* options)'),
  tlsCertificate: text('<file>', 'PEM certificate of this process, followed by intermediate certificates'),
  tlsKey: text('<file>', 'PEM private key of the certificate'),
  tlsCa: text('<file>', 'PEM certificates of trusted authorities (default: those of Node.js)'),
  tlsClientCertificates: negatableFlag(
    'require client certificates signed by --tls-ca (default: on with --tls-certificate and --tls-ca)',
    'accept clients without a certificate, unless there is an access file',
  ),
  tlsServerName: text(
    '<name>',
    'expected name in server certificates (default: the host name or the address)',
  ),
  tlsPskFile: text('<file>', `use pre-shared keys instead of certificates; ${keyFileForm}`),
  tlsPskIdentity: text('<name>', 'key to use for outgoing associations (default: the first in the file)'),
};

export type TlsValues = SettingValues<typeof tlsSettings>;

/** A process that `listens` accepts associations, and needs a certificate or key to authenticate itself. */
export type TlsRole = 'connects' | 'listens';

/**
 * Converts {@link tlsSettings} to the library's option `tlsFiles`; undefined without any `--tls` option.
 * @throws CommandError or RSerPoolError if options contradict each other, or if a file is unreadable or invalid
 */
export function tlsOptions(values: TlsValues, role: TlsRole): TlsFiles | undefined {
  const files = {
    certificate: values.tlsCertificate,
    key: values.tlsKey,
    ca: values.tlsCa,
    clientCertificates: values.tlsClientCertificates,
    serverName: values.tlsServerName,
    pskFile: values.tlsPskFile,
    pskIdentity: values.tlsPskIdentity,
  };
  const hasFiles = Object.values(files).some((value) => value !== undefined && value !== false);
  if (hasFiles && values.credential !== undefined)
    throw wrongOption('--credential', 'expected either this or --tls-* options, got both');
  if (!hasFiles && (!values.tls || values.credential !== undefined)) return undefined;
  if (role === 'listens' && (files.certificate ?? files.key ?? files.pskFile) === undefined)
    throw wrongOption(
      '--tls',
      'expected --tls-certificate and --tls-key, or --tls-psk-file, because this process accepts associations',
    );
  // The library reads them too, but its messages would not name the command's options.
  readTlsFiles(files, (name) => `--tls-${writtenName(name)}`);
  return files;
}
