/** Where somebody takes datagrams. */
export interface Address {
  /** IP address. */
  readonly host: string;
  readonly port: number;
}

/** Where somebody takes SIP messages. */
export interface SipAddress extends Address {
  /** Without it, UDP. */
  readonly transport?: 'tcp';
  /** Where a client whose connection came from `port` accepts new ones. */
  readonly listeningPort?: number;
}

export function isSameAddress(one: SipAddress | undefined, other: SipAddress): boolean {
  return one?.port === other.port && one.host === other.host && one.transport === other.transport;
}

/** As Via headers have it (RFC 3261 section 20.42). */
export function transportName({ transport }: SipAddress): 'TCP' | 'UDP' {
  return transport === 'tcp' ? 'TCP' : 'UDP';
}

/** `host:port`, with brackets around an IPv6 address. */
export function addressText({ host, port }: Address): string {
  return `${host.includes(':') ? `[${host}]` : host}:${port}`;
}
