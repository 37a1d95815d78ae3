// The two meanings of a private address. Code without I/O uses this file, so it imports nothing from Node.

/**
 * The networks of one's own site, for deciding whom to trust: RFC 1918, RFC 3927, RFC 4193, and RFC 4291 section 2.5.6. A carrier's shared
 * space, 100.64.0.0/10, is not among them, because the carrier's other customers are in it.
 */
export const privateNetworks: readonly string[] = [
  '10.0.0.0/8',
  '172.16.0.0/12',
  '192.168.0.0/16',
  '169.254.0.0/16',
  'fc00::/7',
  'fe80::/10',
];

/**
 * Whether the Internet does not route to an address (RFC 6890), for detecting NAT. Besides {@link privateNetworks}, that is loopback,
 * 100.64.0.0/10 and 192.0.0.0/24. It runs for each SIP message, and reads only how the text begins, so do not guard access with it.
 */
export function isUnroutable(host: string): boolean {
  return /^(?:(?:10|127|169\.254|192\.168|192\.0\.0|172\.(?:1[6-9]|2\d|3[01])|100\.(?:6[4-9]|[7-9]\d|1[01]\d|12[0-7]))\.|f[cd]\w\w:|fe80:|::1$)/i.test(
    host,
  );
}
