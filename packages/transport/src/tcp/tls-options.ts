import type { ConnectionOptions, TlsOptions as ServerOptions } from 'node:tls';

/**
 * Options of node:tls for outgoing (`client`) and incoming (`server`) connections of a TcpTransport. Without `server`, it cannot listen. Node.js
 * compares the peer's certificate with the address, or with `servername` (RFC 5352 section 9.2, RFC 5353 section 6.2).
 */
export interface TlsTransportOptions {
  readonly client?: ConnectionOptions;
  readonly server?: ServerOptions;
}

export interface PreSharedKeyOptions {
  /** Identity for outgoing associations. */
  readonly identity: string;
  /** The key of this identity. */
  readonly key: Uint8Array;
  /** Returns the key of a peer that connects; undefined to refuse it. */
  keyOf(identity: string): Uint8Array | undefined;
}

/**
 * In TLS 1.3 a pre-shared key needs a suite with SHA-256. OpenSSL would prefer ChaCha20, which takes nearly twice as long as AES does in
 * hardware. The suites for TLS 1.2 follow.
 */
const pskCiphers =
  'TLS_AES_128_GCM_SHA256:TLS_CHACHA20_POLY1305_SHA256:TLS_AES_256_GCM_SHA384:' +
  'ECDHE-PSK-AES128-CBC-SHA256:DHE-PSK-AES128-GCM-SHA256:PSK-AES128-GCM-SHA256:PSK-AES128-CBC-SHA';

/**
 * Options for TLS with pre-shared keys instead of certificates, which RFC 5352 section 9.2 requires among registrars, and between registrars and
 * pool elements. Every process with a valid key can take part.
 */
export function preSharedKeyTls(options: PreSharedKeyOptions): TlsTransportOptions {
  const { identity, key } = options;
  return {
    client: {
      ciphers: pskCiphers,
      pskCallback: () => ({ identity, psk: key }),
      // Without a certificate the server has proven that it knows the key. With one, it has ignored the key.
      checkServerIdentity: (_host, certificate) =>
        Object.keys(certificate).length === 0
          ? undefined
          : new Error('the peer shows a certificate instead of using the pre-shared key'),
    },
    server: {
      ciphers: pskCiphers,
      pskCallback: (_socket, peerIdentity) => options.keyOf(peerIdentity) ?? null,
    },
  };
}

/** Runs a function of node:tls. Node quotes an option of the wrong type after "Received", even a key or a passphrase, so that part is cut off. */
export function withRedactedErrors<Result>(create: () => Result): Result {
  try {
    return create();
  } catch (thrown) {
    const { code, message } = thrown as NodeJS.ErrnoException;
    if (code !== 'ERR_INVALID_ARG_TYPE' && code !== 'ERR_INVALID_ARG_VALUE') throw thrown;
    throw Object.assign(new TypeError(message.replace(/ Received .*/s, '')), { code });
  }
}
