/** Where somebody takes datagrams. */
export interface Address {
  /** IP address. */
  readonly host: string;
  readonly port: number;
}

/** The kinds of connections. 'wss' is WebSocket over TLS (RFC 7118). */
export const transports = ['tcp', 'tls', 'ws', 'wss'] as const;
export type Transport = (typeof transports)[number];

/** Where somebody takes SIP messages. */
export interface SipAddress extends Address {
  /** Without it, UDP. */
  readonly transport?: Transport;
  /** Where a client whose connection came from `port` accepts new ones. Behind NAT, it has none. */
  readonly listeningPort?: number;
  /** The identity of one connection. A later one with the same address may be somebody else's. */
  readonly connection?: string;
  /** The DNS name that led here, which a TLS certificate has to match. */
  readonly name?: string;
}

export function isSameAddress(one: SipAddress | undefined, other: SipAddress | undefined): boolean {
  return one?.port === other?.port && one?.host === other?.host && one?.transport === other?.transport;
}

/** Whether a message is from the program that listens at an address. Its connections come from other ports. */
export function isFrom(known: SipAddress, from: SipAddress): boolean {
  return known.host === from.host && (known.port === from.port || known.port === from.listeningPort);
}

/** As Via headers have it (RFC 3261 section 20.42). */
export function transportName({ transport }: SipAddress): string {
  return transport?.toUpperCase() ?? 'UDP';
}

export function isWebSocket({ transport }: SipAddress): boolean {
  return transport === 'ws' || transport === 'wss';
}

export function isSecure({ transport }: SipAddress): boolean {
  return transport === 'tls' || transport === 'wss';
}

/** `host:port`, with brackets around an IPv6 address. */
export function addressText({ host, port }: Address): string {
  return `${host.includes(':') ? `[${host}]` : host}:${port}`;
}

export function isPort(port: number): boolean {
  return port > 0 && port <= 0xffff;
}

/** Whether a host is given by number, and not by name. */
export function isNumeric(host: string): boolean {
  return /^[\d.]+$|:/.test(host);
}
