/** The destination of packets to a peer: one of its IP addresses, and the UDP port of its encapsulation. */
export interface PathAddress {
  /** IPv4 dotted or IPv6 in canonical text (RFC 5952). */
  readonly address: string;
  /** UDP port of the encapsulation (RFC 6951); 0 where there is none. */
  readonly udpPort: number;
}

/** Routes of this machine. They are looked up once for each path, never for each packet. */
export interface Routes {
  /** The address that packets to `remoteAddress` leave from. Undefined: there is no route, or it is not known. */
  sourceTo(remoteAddress: string): string | undefined;
  /** Whether this machine has the address. Others may have it too: 172.17.0.1 is on every machine with Docker. */
  isOwn(address: string): boolean;
  /** The first address of this machine on the same network as this one, with no router between them. */
  neighbourOf?(address: string): string | undefined;
}

/** Watches the process behind an address and UDP port. */
export interface ProcessWatch {
  /** Asks whether the process is still there, unless that is known from a moment ago. */
  readonly ask: () => void;
  /** Data has come from the process. */
  readonly heard?: () => void;
  readonly end: () => void;
}

/** Whether IP may split a packet that may be too large for its path: 'forbid' for a probe, 'allow' for a chunk that was cut for a larger MTU. */
export type Fragmentation = 'forbid' | 'allow';

/** Carries packets: over UDP, raw IP or memory. It calls {@link SctpEndpoint.receive} for each packet that arrives. */
export interface PacketLink {
  /** The addresses that packets can be sent from and are received at. They may change. */
  readonly localAddresses: readonly string[];
  /**
   * True: the link uses all addresses of the machine, and a peer learns only those that the routes to it use. Absent or false: the addresses
   * were chosen, and a peer learns all of them that are valid for it.
   */
  readonly isWildcard?: boolean;
  /** Many packets may arrive in one turn of events. If both sides say so, one SACK chunk answers them. */
  readonly readsBatches?: boolean;
  /** Finds the local address for a peer. Without it, any local address of the right kind works, and the machine has no others. */
  readonly routes?: Routes | undefined;
  /** Sends the packet or loses it, but never throws. Afterwards the link owns the packet. */
  send(packet: Uint8Array, localAddress: string, remote: PathAddress, fragmentation?: Fragmentation): void;
  /**
   * The UDP ports to try, in this order, for a peer that has not sent anything yet. Each retransmission of an INIT uses the next one.
   * @param port the peer's SCTP port
   */
  udpPortsToTry(address: string, port: number): readonly [number, ...number[]];
  /** The configured UDP port of a peer's address. Absent or undefined: none, and the port of the address that sent the first packet applies. */
  knownUdpPort?(address: string, port: number): number | undefined;
  /**
   * Calls back when the peer's machine refuses packets to this address and UDP port because no process has the port. This is only a hint, because
   * it can be forged. Absent: the link cannot detect this.
   * @param localAddress where the packets come from
   * @param onRefused gets the round-trip time that the link has measured; undefined if the peer has never answered there
   * @param isIdle whether nobody waits for the peer at present, so that the link may look less often until data passes
   * @param onConfirmed may follow `onRefused`, if a second and independent sign shows that the process has died
   */
  watch?(
    localAddress: string,
    remote: PathAddress,
    onRefused: (roundTripMs?: number) => void,
    isIdle?: () => boolean,
    onConfirmed?: () => void,
  ): ProcessWatch;
  /**
   * Asks once whether any process has an address and UDP port, while an INIT is on its way there. Absent: the link cannot detect this.
   * @param onRefused called when the machine there refuses packets: a hint, which a firewall may give too
   * @returns stops listening for the answer
   */
  probe?(localAddress: string, remote: PathAddress, onRefused: () => void): () => void;
  /**
   * Sends a packet in such a way that the link hears if the peer's machine refuses it. A firewall that rejects only probes lets it pass. The
   * peer's answer is lost. Afterwards the link owns the packet.
   * @returns stops listening for the refusal
   * @internal
   */
  tryPacket?(
    packet: Uint8Array,
    localAddress: string,
    remote: PathAddress,
    onRefused: () => void,
  ): () => void;
  /** The largest SCTP packet, common header included, that fits one IP packet to that address. */
  maxPacketBytes(address: string): number;
  /** The next larger size for path MTU discovery to try. Absent or undefined: none. */
  nextPacketBytes?(address: string, sizeBytes: number): number | undefined;
}
