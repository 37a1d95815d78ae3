import { X509Certificate } from 'node:crypto';
import type { ConnectionOptions, DetailedPeerCertificate, TLSSocket } from 'node:tls';
import { type AlternativeName, Extensions } from './certificate-extensions.ts';
import { svidProblemOf } from './svid.ts';

/** Size of an identity, which travels with each element that it registers. A longer name is not an identity. */
const maxIdentityBytes = 255;
/** Certificates that are kept for each connection. */
const maxChainLength = 6;

/** What the other side of a TLS connection has proved. */
export interface TlsPeer {
  readonly identity: string | undefined;
  /** The pre-shared key in use. */
  readonly key?: Uint8Array;
  /** The alternative names of its certificate, as `URI:…` and `DNS:…`. Undefined unless OpenSSL has verified one. */
  readonly names?: readonly string[];
  /** Why its certificate is not a valid X509-SVID. Undefined if it is one, or if there is no certificate. */
  readonly svidProblem?: string | undefined;
  /** Its certificate and the claimed issuers, in DER. The links between them are not verified. */
  readonly chain?: readonly Uint8Array[];
  /** The end of its certificate, in milliseconds since 1970. */
  readonly expiresAtMs?: number;
}

export function peerWithKey(name: string, key: NodeJS.ArrayBufferView): TlsPeer {
  return { identity: asIdentity(name), key: new Uint8Array(key.buffer, key.byteOffset, key.byteLength) };
}

/** The identity is the certificate's only common name, or else its first URI or DNS name that can be one. */
export function peerWithCertificate(socket: TLSSocket): TlsPeer {
  // Node's types promise more than a peer without a certificate has.
  const own: Partial<DetailedPeerCertificate> = socket.authorized ? socket.getPeerCertificate(true) : {};
  if (own.valid_to === undefined) return { identity: undefined };
  const der = Buffer.from(own.raw ?? []); // Deno returns a plain Uint8Array
  const alternatives = alternativeNamesOf(der);
  // All processes must agree on identities, so every release skips the names that Node puts in quotes.
  const plain = alternatives.map(({ text }) => text).filter((text) => !/[^ -~]|["',\\]/.test(text));
  return {
    identity: [own.subject?.CN, ...plain].map(asIdentity).find((name) => name !== undefined),
    names: alternatives
      .filter(({ text }) => /^[!#-~]{1,1024}$/.test(text))
      .map(({ kind, text }) => `${kind}:${text}`),
    svidProblem: svidProblemOf(der),
    chain: chainOf(own),
    expiresAtMs: Date.parse(own.valid_to),
  };
}

function alternativeNamesOf(der: Buffer): AlternativeName[] {
  try {
    return new Extensions(der).alternativeNames;
  } catch {
    return [];
  }
}

function chainOf(leaf: Partial<DetailedPeerCertificate>): Uint8Array[] {
  const chain: Uint8Array[] = [];
  let link: typeof leaf | undefined = leaf;
  // A root is its own issuer.
  while (link?.raw !== undefined && !chain.includes(link.raw) && chain.length < maxChainLength) {
    chain.push(link.raw);
    link = link.issuerCertificate;
  }
  return chain;
}

/** All certificates of a PEM text. @throws Error if one of them is damaged or cut off */
export function certificatesIn(pem: string): X509Certificate[] {
  const blocks =
    pem.match(/-----BEGIN (?:TRUSTED |X509 )?CERTIFICATE-----[^-]*(?:-----END [\w ]+-----)?/g) ?? [];
  return blocks.map((block) => new X509Certificate(block));
}

interface Authorities {
  readonly certificates: readonly X509Certificate[];
  /** These identify the authorities, since they stay when an authority's own certificate is renewed. */
  readonly publicKeys: ReadonlySet<string>;
}

const knownAuthorities = new WeakMap<object, Authorities>();

export function authoritiesIn(options: Pick<ConnectionOptions, 'ca'> = {}): Authorities {
  const known = knownAuthorities.get(options);
  if (known !== undefined) return known;
  const certificates = certificatesIn([options.ca].flat().join('\n'));
  const authorities = { certificates, publicKeys: new Set(certificates.map(publicKeyOf)) };
  knownAuthorities.set(options, authorities);
  return authorities;
}

/** The step after which a process accepts peers without a certificate. */
export const withoutClientCertificates =
  "set 'clientCertificates: false' (--no-tls-client-certificates, RSERPOOL_TLS_CLIENT_CERTIFICATES=false) and, beyond loopback, 'insecure' (--insecure, RSERPOOL_INSECURE=true)";

/** Whether the certificate lists its usages, and clientAuth (RFC 5280 section 4.2.1.12) is not among them. */
export function lacksClientAuth({ cert }: ConnectionOptions = {}): boolean {
  const usages = certificatesIn([cert].flat().join('\n'))[0]?.keyUsage;
  return usages?.includes('1.3.6.1.5.5.7.3.2') === false;
}

/** Why a server may have refused this side's certificate. */
export function whyRefused(options?: ConnectionOptions): string {
  return lacksClientAuth(options)
    ? `this side's certificate lacks the usage clientAuth, which servers and registrars need too; issue one that has it, or at the peer, ${withoutClientCertificates}`
    : "this side's certificate may have expired, or be from an authority that the peer does not trust";
}

function publicKeyOf({ publicKey }: X509Certificate): string {
  return publicKey.export({ type: 'spki', format: 'der' }).toString('base64');
}

function asIdentity(name: unknown): string | undefined {
  const isName = typeof name === 'string' && /^[^\p{C}\p{Zl}\p{Zp}]+$/u.test(name);
  return isName && Buffer.byteLength(name) <= maxIdentityBytes ? name : undefined;
}

/** Why a listener has refused a TLS handshake. */
export const handshakeRefusals = [
  'expired',
  'not-yet-valid',
  'untrusted',
  'not-tls',
  'timeout',
  'other',
] as const;

export type HandshakeRefusal = (typeof handshakeRefusals)[number];

const causes: readonly (readonly [pattern: RegExp, refusal: HandshakeRefusal, meaning: string])[] = [
  [/CERT_HAS_EXPIRED/, 'expired', "the peer's certificate has expired"],
  [/CERT_NOT_YET_VALID/, 'not-yet-valid', "the peer's certificate is not valid yet: check the clocks"],
  [
    /UNABLE_TO_GET_ISSUER_CERT$/,
    'untrusted',
    "the peer's certificate is not from a trusted authority: the file of authorities has an intermediate one, but lacks its root",
  ],
  [
    /SELF_SIGNED|UNABLE_TO_(VERIFY|GET_ISSUER)|CERT_SIGNATURE/,
    'untrusted',
    "the peer's certificate is not from a trusted authority",
  ],
  [/INVALID_PURPOSE/, 'other', "the peer's certificate lacks the usage serverAuth or clientAuth"],
  [
    /CERTIFICATE_REQUIRED/,
    'other',
    `the peer wants a client certificate: give this process one of the peer's CA, or at the peer, ${withoutClientCertificates}`,
  ],
  [
    /PEER_DID_NOT_RETURN_A_CERTIFICATE/,
    'other',
    `the peer has no client certificate: give it one, or ${withoutClientCertificates}`,
  ],
  [/BINDER|ILLEGAL_PARAMETER|DECRYPT_ERROR|BAD_RECORD_MAC/, 'other', 'the pre-shared keys differ'],
  [
    /HANDSHAKE_FAILURE|PSK_IDENTITY|NO_SUITABLE_SIGNATURE/,
    'other',
    "the key's name is unknown, or only one side uses pre-shared keys",
  ],
  [/WRONG_VERSION_NUMBER/, 'not-tls', 'the peer does not speak TLS'],
  [/ECONNRESET/, 'other', 'the peer hung up during the handshake: does it speak TLS?'],
];

/** @param code of Node's error, or of OpenSSL's verification */
export function handshakeRefusalOf(code = ''): HandshakeRefusal {
  if (code === 'ERR_TLS_HANDSHAKE_TIMEOUT') return 'timeout';
  if (code === 'ERR_SSL_HTTP_REQUEST') return 'not-tls';
  return causes.find(([pattern]) => pattern.test(code))?.[1] ?? 'other';
}

/** The cause of a failed handshake in plain words, with OpenSSL's code. */
export function tlsFailureText(error: { code?: unknown; reason?: unknown; message: string }): string {
  const code = String(error.code);
  const meaning = causes.find(([pattern]) => pattern.test(code))?.[2];
  if (meaning !== undefined) return `${meaning} [${code}]`;
  return code.startsWith('ERR_SSL') ? String(error.reason) : error.message;
}
