import { commonHeaderBytes } from '../packet/packet-layout.ts';
import type { EndpointLimits } from '../port/endpoint-limits.ts';
import type { PacketLink, PathAddress } from '../port/packet-link.ts';
import type { ProtocolParameters } from '../port/protocol-parameters.ts';
import type { SctpHost } from '../port/sctp-host.ts';
import { sourceFor, suitableSources, withoutOwn } from '../port/address-scope.ts';
import { SctpError } from '../sctp-error.ts';
import type { PathChange, PathStatus } from './association-status.ts';
import { Path } from './path.ts';
import type { PathAlarms } from './path.ts';

const none: readonly string[] = [];

/** The paths of an association: one for each address of the peer, of which one is the primary (RFC 9260 section 6.4). */
export class Paths {
  readonly #host: SctpHost;
  readonly #link: PacketLink;
  readonly #limits: EndpointLimits;
  #localAddresses: readonly string[];
  readonly #remotePort: number;
  readonly #alarms: PathAlarms;
  readonly #onChange: (path: Path, change: PathChange) => void;
  readonly #byAddress = new Map<string, Path>();
  #all: readonly Path[] = [];
  /** Their addresses and the smallest packet size; undefined after a change. */
  #addresses: readonly string[] | undefined;
  #safePacketBytes: number | undefined;
  #primary: Path | undefined;
  /** Bytes that an extension needs in each packet. */
  #reservedBytes = 0;

  constructor(
    parts: {
      readonly host: SctpHost;
      readonly link: PacketLink;
      readonly limits: EndpointLimits;
      readonly localAddresses: readonly string[];
      readonly remotePort: number;
    },
    alarms: PathAlarms,
    onChange: (path: Path, change: PathChange) => void,
  ) {
    this.#host = parts.host;
    this.#link = parts.link;
    this.#limits = parts.limits;
    this.#localAddresses = parts.localAddresses;
    this.#remotePort = parts.remotePort;
    this.#alarms = alarms;
    this.#onChange = onChange;
  }

  get all(): readonly Path[] {
    return this.#all;
  }

  /** Returns the same list until something changes, because an application may ask with every message. */
  get addresses(): readonly string[] {
    return (this.#addresses ??= [...this.#byAddress.keys()]);
  }

  /** Size of a packet that fits every path at present. For extensions: chunks that are sent again need {@link safePacketBytes}. */
  get maxPacketBytes(): number {
    return Math.min(...this.all.map(({ maxPacketBytes }) => maxPacketBytes));
  }

  /** Size of a packet that fits every path, also after its MTU has fallen. */
  get safePacketBytes(): number {
    return (this.#safePacketBytes ??= Math.min(...this.all.map(({ safePacketBytes }) => safePacketBytes)));
  }

  /** Addresses where the peer has not answered yet. They may belong to somebody else (section 5.4). */
  get unconfirmedAddresses(): readonly string[] {
    if (this.#byAddress.size === 1 && this.#primary?.state === 'active') return none;
    return this.addresses.filter((address) => this.#byAddress.get(address)?.state === 'unconfirmed');
  }

  get primary(): Path {
    const primary = this.#primary;
    if (primary === undefined) throw new Error('an association without paths');
    return primary;
  }

  get(address: string): Path | undefined {
    return this.#byAddress.get(address);
  }

  /** Our addresses that the peer knows. */
  get localAddresses(): readonly string[] {
    return this.#localAddresses;
  }

  /** Changes the possible source addresses. @returns the paths whose source address has changed */
  changeLocalAddresses(addresses: readonly string[]): Path[] {
    this.#localAddresses = addresses;
    const present = addresses.filter((address) => this.#link.localAddresses.includes(address));
    return this.all.filter((path) => {
      if (suitableSources(this.#link, path.address, present).includes(path.localAddress)) return false;
      const next = sourceFor(this.#link, path.address, present, 0);
      if (next === undefined) return false;
      path.localAddress = next;
      return true;
    });
  }

  /** @param what the called method. @throws SctpError invalid-argument if the peer does not have that address */
  required(address: string, what: string): Path {
    const path = this.#byAddress.get(address);
    if (path !== undefined) return path;
    const expected = `an address of the peer (${this.addresses.join(', ')})`;
    throw new SctpError('invalid-argument', `${what}: expected ${expected}, got ${address}`);
  }

  /**
   * Adds an address of the peer, unless there are too many or none of ours can reach it. The first becomes the primary.
   * @param localAddress the source address of packets to it. Default: the announced address that the route uses, or a suitable one
   */
  add(remote: PathAddress, parameters: ProtocolParameters, localAddress?: string): Path | undefined {
    const known = this.#byAddress.get(remote.address);
    if (known !== undefined) return known;
    const turn = this.#byAddress.size;
    if (turn >= this.#limits.maxPeerAddresses) return undefined;
    const source = localAddress ?? sourceFor(this.#link, remote.address, this.#localAddresses, turn);
    if (source === undefined) return undefined;
    const path = this.stranger(remote, parameters, source);
    path.isLocal = this.#link.routes?.isOwn(remote.address) === true;
    this.#byAddress.set(remote.address, path);
    this.#changed();
    this.#primary ??= path;
    return path;
  }

  /** A temporary path to the source of a packet. It is not stored. */
  stranger(remote: PathAddress, parameters: ProtocolParameters, localAddress: string): Path {
    const maxPacketBytes = this.#link.maxPacketBytes(remote.address) - this.#reservedBytes;
    return new Path(this.#host, remote, localAddress, maxPacketBytes, parameters, this.#alarms);
  }

  /** Removes a path. If it was the primary, the best other path replaces it; there must be one. */
  remove(path: Path): void {
    path.end();
    this.#byAddress.delete(path.address);
    this.#changed();
    if (this.#primary !== path) return;
    const [best] = [...this.all].sort((one, other) => rank(one) - rank(other));
    this.#primary = best;
  }

  /** Every packet must leave this much room. */
  reserve(sizeBytes: number): void {
    this.#reservedBytes += sizeBytes;
    for (const path of this.all) {
      path.maxPacketBytes -= sizeBytes;
      path.basePacketBytes -= sizeBytes;
    }
    this.#changed();
  }

  /** Its MTU has changed. */
  resize(path: Path, maxPacketBytes: number): void {
    path.maxPacketBytes = maxPacketBytes;
    path.congestion.resize(maxPacketBytes - commonHeaderBytes);
    this.#safePacketBytes = undefined;
  }

  #changed(): void {
    this.#all = [...this.#byAddress.values()];
    this.#addresses = undefined;
    this.#safePacketBytes = undefined;
  }

  /** Notifies the application. */
  report(path: Path, change: PathChange): void {
    this.#onChange(path, change);
  }

  /**
   * The peer has announced its addresses (section 5.1.2). It has these and the source of its packet, which becomes the primary. Other addresses
   * that were tried are removed.
   */
  learn(
    source: PathAddress,
    localAddress: string,
    addresses: readonly string[],
    parameters: ProtocolParameters,
  ): Path | undefined {
    for (const path of this.all) {
      if (path.address === source.address || addresses.includes(path.address)) continue;
      path.end();
      this.#byAddress.delete(path.address);
      this.#changed();
    }
    const primary = this.add(source, parameters, localAddress);
    if (primary === undefined) return undefined;
    for (const address of withoutOwn(this.#link, addresses, source.address))
      this.add({ address, udpPort: source.udpPort }, parameters);
    for (const path of this.all)
      path.udpPort = this.#link.knownUdpPort?.(path.address, this.#remotePort) ?? source.udpPort;
    primary.udpPort = source.udpPort;
    primary.localAddress = localAddress;
    this.#primary = primary;
    return primary;
  }

  /**
   * Whether we can assume that the address is the peer's. An address that the peer has named but never answered from may belong to another
   * machine, because many machines have the same private addresses.
   */
  mayBePeers(path: Path): boolean {
    return path.errorCount === 0 || !this.isUnproven(path);
  }

  /** The peer has named its address, and has never answered there (section 5.4). */
  isUnproven(path: Path): boolean {
    return path.state === 'unconfirmed' && path !== this.#primary;
  }

  setPrimary(path: Path): void {
    this.#primary = path;
  }

  /** The path for new data: the primary, or the best other one while the primary does not work or is a backup (section 6.4.1). */
  get forData(): Path {
    const { primary } = this;
    if (primary.works && !primary.isBackup) return primary;
    const other = this.bestOther(primary);
    return other !== undefined && rank(other) < rank(primary) ? other : primary;
  }

  /** The active path other than this one that has the fewest errors. If no path is active, the one with the fewest errors. */
  bestOther(path: Path): Path | undefined {
    let best: Path | undefined;
    for (const other of this.all) {
      if (other === path) continue;
      if (best === undefined || rank(other) < rank(best)) best = other;
    }
    return best !== undefined && (best.state === 'active' || rank(best) < rank(path)) ? best : undefined;
  }

  failsOverQuickly({ quickFailover = true, multipath = 'off' }: ProtocolParameters): boolean {
    return this.#all.length > 1 && (quickFailover || multipath !== 'off');
  }

  /** Another path takes over at the first timeout of this one, or has done so. */
  hasSubstitute(path: Path, parameters: ProtocolParameters): boolean {
    if (!this.failsOverQuickly(parameters) || path.state === 'unconfirmed') return false;
    return this.#all.some((other) => other !== path && other.works);
  }

  /** How long DATA or a SHUTDOWN on a path waits for its answer. */
  timeoutMs(path: Path, parameters: ProtocolParameters): number {
    const { timeout } = path;
    return this.hasSubstitute(path, parameters) ? timeout.failoverMs(parameters) : timeout.timeoutMs;
  }

  /** The peer answers on this path. */
  heard(path: Path): void {
    path.isPotentiallyFailed = false;
    path.errorCount = 0;
    if (path.state === 'active') return;
    path.state = 'active';
    this.#onChange(path, 'state');
  }

  /** A transmission on it has timed out (section 8.2). */
  failed(path: Path, parameters: ProtocolParameters): void {
    path.isPotentiallyFailed = this.failsOverQuickly(parameters);
    path.errorCount += 1;
    if (path.errorCount > 1 || !this.suits(path, path.localAddress)) this.changeSource(path, parameters);
    if (path.errorCount <= parameters.pathMaxRetransmissions || path.state !== 'active') return;
    path.state = 'inactive';
    this.#onChange(path, 'state');
  }

  /** The peer has gone, so the path fails without further transmissions. */
  gaveOut(path: Path, parameters: ProtocolParameters): void {
    path.errorCount = Math.max(path.errorCount, parameters.pathMaxRetransmissions);
    this.failed(path, parameters);
  }

  /**
   * Tries another source address, because the failing address may be ours. But while another path works, this one keeps to its route. Otherwise it
   * could come back with the source of the other, whose link it would need from then on.
   * @param parameters without them, the other paths are not considered
   */
  changeSource(path: Path, parameters?: ProtocolParameters): void {
    const { routes } = this.#link;
    const sources = suitableSources(this.#link, path.address, this.#localAddresses);
    const hasSubstitute = parameters !== undefined && this.hasSubstitute(path, parameters);
    const keepsToRoute = routes !== undefined && !path.isLocal && hasSubstitute;
    const next = keepsToRoute
      ? sources.find((source) => source === routes.sourceTo(path.address))
      : sources[(sources.indexOf(path.localAddress) + 1) % sources.length];
    path.localAddress = next ?? path.localAddress;
  }

  /** Whether the peer knows this address of ours, and none that is better for the path. */
  suits(path: Path, localAddress: string): boolean {
    return suitableSources(this.#link, path.address, this.#localAddresses).includes(localAddress);
  }

  /** A path that needs the link of another is no second way to the peer, so it is not called active while it is only in reserve. */
  statusOf(path: Path, isPrimary: boolean, parameters?: ProtocolParameters): PathStatus {
    const status = path.status(isPrimary);
    const isDetour = path.state === 'active' && path !== this.forData && this.#needsOtherLink(path);
    return isDetour ? { ...status, state: parameters?.detourState ?? 'unconfirmed' } : status;
  }

  /** Its packets leave over one network of this machine, and the answers return over that of another path. */
  #needsOtherLink({ address, localAddress }: Path): boolean {
    const { routes } = this.#link;
    const [there, back] = [routes?.neighbourOf?.(address), routes?.neighbourOf?.(localAddress)];
    if (there === undefined || back === undefined || there === back) return false;
    return this.addresses.some((other) => routes?.neighbourOf?.(other) === back);
  }

  end(): void {
    for (const path of this.all) path.end();
  }
}

/** An unconfirmed path is the last choice, because no data may be sent there (section 5.4). */
function rank(path: Path): number {
  if (path.state === 'unconfirmed') return Number.MAX_VALUE;
  if (path.works) return (path.isBackup ? 1_000_000 : 0) + path.errorCount;
  return (path.state === 'active' ? 2_000_000 : 3_000_000) + path.errorCount;
}
