import { Alarm } from '../../association/alarm.ts';
import type { ControlBlock } from '../../association/control-block.ts';
import type { Path } from '../../association/path.ts';
import type { PacketReader } from '../../packet/packet-reader.ts';
import { canReach } from '../../port/address-scope.ts';
import { offeredAddresses, onePerNetwork, takenAddresses } from '../../port/further-networks.ts';
import { AddressOffers } from './address-offers.ts';
import type { OwnChanges } from './own-changes.ts';

/** An address is offered when it has stayed this long. Each association waits up to twice as long, so that thousands do not send at once. */
const settleMs = 3_000;

export interface GainedAddressesOptions {
  readonly peerTakesOffers: boolean;
  /** Stops using the addresses that the machine has lost. */
  readonly leaveGone: () => void;
}

/**
 * Brings addresses that the machine gains into an association, one for each network (RFC 5061).
 *
 * An address that replaces another is added at once, because the route to a known address of the peer uses it. An address on a further network is
 * only offered, since it may belong to a bridge that nobody else reaches. A peer that is attached to that network adds its own address there, and
 * the route to that one then uses ours. A further address on a network that the association already has, such as a temporary IPv6 address, is
 * ignored while the earlier one stays.
 *
 * A peer takes no offer of an INIT that meets an association of its own, because both sides open at once or the opener has restarted (RFC 9260
 * section 5.2). The opener cannot tell that from a network that the peer lacks, so all its unused networks count as gained.
 */
export class GainedAddresses {
  readonly #block: ControlBlock;
  readonly #ownChanges: OwnChanges;
  /** Undefined if the peer takes no offers. */
  readonly #offers: AddressOffers | undefined;
  readonly #leaveGone: () => void;
  readonly #alarm: Alarm;
  /** The link's addresses at the last change. */
  #present: readonly string[];
  /** Those of them that have come since the association began. */
  #gained: readonly string[] = [];
  /** The gained addresses that have not been considered for an offer yet, with the time at which they came. */
  readonly #unsettled = new Map<string, number>();
  /** Addresses that the peer has rejected since the last change. */
  readonly #denied = new Set<string>();

  constructor(
    block: ControlBlock,
    ownChanges: OwnChanges,
    { peerTakesOffers, leaveGone }: GainedAddressesOptions,
  ) {
    this.#leaveGone = leaveGone;
    this.#block = block;
    this.#ownChanges = ownChanges;
    this.#offers = peerTakesOffers ? new AddressOffers(block) : undefined;
    this.#alarm = new Alarm(block.host, () => this.#onAlarm());
    const unused = block.role === 'opener' ? offeredAddresses(block.link, block.localAddresses) : [];
    this.#present = block.link.localAddresses.filter((address) => !unused.includes(address));
    if (unused.length > 0) this.onAddressesChanged();
  }

  onAddressesChanged(): void {
    if (!this.#followsMachine) return;
    const present = this.#block.link.localAddresses;
    const fresh = present.filter((address) => !this.#present.includes(address));
    this.#present = present;
    this.#gained = [...this.#gained.filter((address) => present.includes(address)), ...fresh];
    for (const address of this.#unsettled.keys())
      if (!present.includes(address)) this.#unsettled.delete(address);
    for (const address of fresh) this.#unsettled.set(address, this.#block.host.nowMs());
    this.#denied.clear();
    this.addRouted();
    this.#schedule();
  }

  /** Adds the gained addresses that the routes to the peer's addresses use. */
  addRouted(): void {
    if (!this.#followsMachine) return;
    const { link, paths, goneAddresses } = this.#block;
    const sources = paths.all.flatMap((path) => {
      const isNeighbour = link.routes?.neighbourOf?.(path.address) !== undefined;
      if (path.isLocal || (paths.isUnproven(path) && !isNeighbour)) return [];
      const source = link.routes?.sourceTo(path.address);
      if (source === undefined) return [];
      // An address that the machine had all along can stand in for a lost one, too.
      const isStandIn = isNeighbour && goneAddresses.length > 0;
      return isStandIn || this.#gained.includes(source) ? [source] : [];
    });
    this.#add(sources);
  }

  /** An address offer or its answer. Throws MalformedChunk. */
  onOfferChunk(packet: PacketReader, path: Path): void {
    const offered = this.#offers?.onChunk(packet, path) ?? [];
    if (!this.#followsMachine) return;
    const { link } = this.#block;
    this.#add(takenAddresses(link, offered, []).flatMap((address) => link.routes?.sourceTo(address) ?? []));
  }

  end(): void {
    this.#alarm.end();
    this.#offers?.end();
  }

  /** Chosen addresses are all named in the handshake, and a peer on this machine needs no second network. */
  get #followsMachine(): boolean {
    const { link, paths, state } = this.#block;
    return state === 'established' && link.isWildcard === true && !paths.primary.isLocal;
  }

  /**
   * Lost addresses are deleted only now that another one comes. If both sides deleted theirs whenever a link goes down, neither would know where
   * to find the other when it is back.
   */
  #add(candidates: readonly string[]): void {
    const block = this.#block;
    const used = this.#usedAddresses;
    if (used.length === 0) return; // the machine has moved, which is up to the role
    const wanted = candidates.filter((address) => !this.#denied.has(address) && !used.includes(address));
    const added = onePerNetwork(block.link, wanted, used);
    for (const address of added)
      this.#ownChanges.ask({
        kind: 'add-address',
        address,
        onDone: (outcome) => {
          if (outcome !== 'performed') this.#denied.add(address);
          else if (!block.link.localAddresses.includes(address)) this.#onAlreadyGone();
          else this.#deleteGone();
        },
      });
  }

  #deleteGone(): void {
    for (const address of this.#block.goneAddresses)
      this.#ownChanges.ask({ kind: 'delete-address', address, onDone: () => this.#onAlreadyGone() });
  }

  /** An answer may leave the association with an address that the machine no longer has. */
  #onAlreadyGone(): void {
    if (this.#block.state === 'established') this.#leaveGone();
  }

  /** The addresses that the association has or is about to get, if the machine still has them. */
  get #usedAddresses(): string[] {
    const present = this.#block.link.localAddresses;
    return [...this.#ownChanges.expectedAddresses].filter((address) => present.includes(address));
  }

  #onAlarm(): void {
    if (!this.#followsMachine) return;
    this.addRouted(); // a route may come later than its address
    this.#offerSettled();
    this.#schedule();
  }

  #offerSettled(): void {
    const { host, link, paths } = this.#block;
    const earlier = this.#present.filter((address) => !this.#unsettled.has(address));
    const settled = [...this.#unsettled]
      .filter(([, sinceMs]) => host.nowMs() - sinceMs >= settleMs)
      .map(([address]) => address);
    for (const address of settled) this.#unsettled.delete(address);
    const reaching = settled.filter((address) => canReach(address, paths.primary.address));
    const offered = onePerNetwork(link, reaching, [...earlier, ...this.#usedAddresses]);
    if (offered.length > 0) this.#offers?.offer(offered);
  }

  #schedule(): void {
    const { host, goneAddresses } = this.#block;
    const awaitsRoute = goneAddresses.length > 0 && this.#gained.length > 0;
    if (this.#alarm.isSet || (this.#unsettled.size === 0 && !awaitsRoute)) return;
    this.#alarm.set(settleMs * (1 + host.randomUint32() / 2 ** 32));
  }
}
