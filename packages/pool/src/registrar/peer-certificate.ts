import type { ConnectionOptions } from 'node:tls';
import { lacksClientAuth, withoutClientCertificates } from '@rserpool/transport';
import type { TransportOptions } from '../network/transport-choice.ts';
import { ErrorCode, RSerPoolError } from '../rserpool-error.ts';

/**
 * Fails if peers with the same settings as this registrar would refuse its certificate. The mistake would otherwise stay hidden
 * while some peers ask for no certificate, and isolate all registrars at once when the last of them does.
 * @param client the TLS options with which the registrar connects to its peers
 * @throws RSerPoolError invalid-argument
 */
export function checkCertificateForPeers(options: TransportOptions, client: ConnectionOptions = {}): void {
  const problem = requiresCertificatesByDefault(options) ? problemOf(client) : undefined;
  if (problem === undefined) return;
  const optOut =
    options.tls === undefined
      ? withoutClientCertificates
      : "set 'requestCert: false' in 'tls.server' and, beyond loopback, 'insecure'";
  throw new RSerPoolError(
    ErrorCode.invalidArgument,
    `this registrar's peers would refuse it: a process with a certificate and a CA requires client certificates, and ${problem}. ` +
      `Give all registrars and servers certificates with the usages serverAuth and clientAuth, or at each of them, ${optOut}`,
  );
}

function requiresCertificatesByDefault({ tls, tlsFiles = {}, access }: TransportOptions): boolean {
  if (tls !== undefined) {
    const { ca, requestCert, rejectUnauthorized } = tls.server ?? {};
    return ca !== undefined && requestCert === undefined && rejectUnauthorized !== false;
  }
  const { certificate, ca, clientCertificates } = tlsFiles;
  return certificate !== undefined && ca !== undefined && (clientCertificates ?? access) === undefined;
}

function problemOf(client: ConnectionOptions): string | undefined {
  if ((client.cert ?? client.pfx ?? client.secureContext ?? client.pskCallback) === undefined)
    return "'tls.client' has no certificate";
  return lacksClientAuth(client) ? "this registrar's certificate lacks the usage clientAuth" : undefined;
}
