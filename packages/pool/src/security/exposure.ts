import { rootCertificates } from 'node:tls';
import type { TlsOptions } from 'node:tls';
import { isLoopback } from '@rserpool/pool-engine';
import type { MessageTransport } from '@rserpool/wire';
import { addressText } from '../network/address.ts';
import type { TransportChoice } from '../network/transport-choice.ts';
import { ErrorCode, RSerPoolError } from '../rserpool-error.ts';
import type { Security } from './security.ts';

const trustAdvice =
  "If you trust every host of the network, set RSERPOOL_INSECURE=true, --insecure or the option 'insecure'";

/** Keeps a registrar or server away from the network, unless its peers must authenticate or the program has said `insecure`. @internal */
export class Exposure {
  readonly #security: Security;
  readonly #choice: TransportChoice;
  readonly #isInsecure: boolean;

  constructor(security: Security, choice: TransportChoice, isInsecure: boolean) {
    this.#security = security;
    this.#choice = choice;
    this.#isInsecure = isInsecure;
  }

  /** Whether the component may follow the announcements of other hosts. These can name any protocol that it speaks. */
  get allowsMulticast(): boolean {
    return this.#remedyFor(this.#multicastProtocol) === undefined;
  }

  /**
   * @param purpose completes "refusing to …"
   * @throws RSerPoolError invalid-argument
   */
  checkEndpoint(local: MessageTransport, purpose = 'listen'): void {
    if (local.addresses.every(isLoopback)) return;
    const address = addressText(local).replace(/:0$/, '');
    this.#check(local.protocol, `${purpose} at ${address}, because any host could connect`);
  }

  /** For a multicast group that reaches other hosts. @throws RSerPoolError invalid-argument */
  checkMulticast(): void {
    const refused = "use multicast ('announce'), because any host could pose as a registrar";
    this.#check(this.#multicastProtocol, refused);
  }

  get #multicastProtocol(): MessageTransport['protocol'] {
    return this.#choice.sctp === undefined ? 'tcp' : 'sctp';
  }

  #check(protocol: MessageTransport['protocol'], refused: string): void {
    const remedy = this.#remedyFor(protocol);
    if (remedy === undefined) return;
    const text = `refusing to ${refused} without authentication. ${remedy}. ${trustAdvice}`;
    throw new RSerPoolError(ErrorCode.invalidArgument, text);
  }

  /** How to make the peers of this protocol authenticate; undefined if they must already, or need not. */
  #remedyFor(protocol: MessageTransport['protocol']): string | undefined {
    if (this.#isInsecure) return undefined;
    const { tls, rules } = this.#security;
    if (tls === undefined)
      return "Give each process a credential of 'rserpool keys' (RSERPOOL_CREDENTIAL, --credential or the option 'credential')";
    if (protocol === 'sctp') return "TLS does not cover SCTP, so use only the transport 'tls'";
    // An access file denies every peer that has not proved an identity.
    return rules === undefined ? remedyForTls(tls.server ?? {}) : undefined;
  }
}

/** Undefined if a TLS handshake succeeds only for a client that the operator has given a key or a certificate. */
function remedyForTls(server: TlsOptions): string | undefined {
  const { requestCert, rejectUnauthorized, ca, pskCallback } = server;
  // A server with a certificate also finishes the handshake with a client that has no key.
  const hasCertificate = (server.cert ?? server.pfx ?? server.SNICallback) !== undefined;
  if (requestCert !== true && pskCallback !== undefined && !hasCertificate) return undefined;
  // Without `ca`, Node trusts the public authorities, which give a certificate to anybody.
  if (!ca)
    return "A server certificate does not authenticate clients, so require client certificates of a CA of your own ('ca', --tls-ca)";
  if (requestCert !== true)
    return "Client certificates are turned off; to require them, remove 'clientCertificates: false' (--no-tls-client-certificates, RSERPOOL_TLS_CLIENT_CERTIFICATES=false, or 'requestCert: false' in 'tls.server')";
  if (rejectUnauthorized === false)
    return "'rejectUnauthorized: false' in 'tls.server' admits clients without a valid certificate, so remove it";
  if (hasPublicRoot(ca))
    return "The list of CAs ('ca', --tls-ca) includes public authorities, which give a certificate to anybody, so list only CAs of your own, or name the allowed identities in an access file ('access', --access)";
  return undefined;
}

/** Whether the list has one of Node's bundled roots. It compares the base64 texts, since parsing all roots would slow down the start. */
function hasPublicRoot(ca: NonNullable<TlsOptions['ca']>): boolean {
  const listed = base64Of(
    [ca]
      .flat()
      .map((pem) => Buffer.from(pem))
      .join(),
  );
  // The last group of base64 differs in a TRUSTED CERTIFICATE, which has more data after the certificate.
  return rootCertificates.some((root) => listed.includes(base64Of(root).slice(0, -4)));
}

function base64Of(pem: string): string {
  return pem.replace(/-----[\w ]+-----|\s/g, '');
}
