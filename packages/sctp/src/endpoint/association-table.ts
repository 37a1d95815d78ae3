import type { SctpAssociation } from '../association/sctp-association.ts';
import type { AssociationRegistry } from '../association/association-setup.ts';
import type { TieTags } from '../association/state-cookie.ts';
import type { PathAddress } from '../port/packet-link.ts';
import type { SctpHost } from '../port/sctp-host.ts';

/**
 * The associations of an endpoint, by verification tag, by Tie-Tags and by the peer's addresses. Many peers may be behind one address, on one
 * machine or behind an address translator, and two of them may use the same SCTP port. Their UDP ports distinguish them.
 */
export class AssociationTable implements AssociationRegistry {
  readonly #all = new Set<SctpAssociation>();
  readonly #byTag = new Map<number, SctpAssociation>();
  readonly #byPeer = new Map<string, readonly SctpAssociation[]>();
  /** Keys of `byPeer` that each association has. */
  readonly #peerKeys = new Map<SctpAssociation, Set<string>>();
  /** Only associations that have received an unexpected INIT have Tie-Tags. */
  readonly #tieTags = new Map<SctpAssociation, TieTags>();
  readonly #byTieTags = new Map<string, SctpAssociation>();

  get all(): ReadonlySet<SctpAssociation> {
    return this.#all;
  }

  get size(): number {
    return this.#all.size;
  }

  byTag(localTag: number): SctpAssociation | undefined {
    return this.#byTag.get(localTag);
  }

  byTieTags(tieTags: TieTags): SctpAssociation | undefined {
    return this.#byTieTags.get(tieKey(tieTags));
  }

  /** Draws them on first use. They then stay the same, because the peer may echo the cookie of any of its repeated INITs. */
  tieTagsOf(association: SctpAssociation, host: SctpHost): TieTags {
    const known = this.#tieTags.get(association);
    if (known !== undefined) return known;
    for (;;) {
      const tieTags = { localTieTag: this.newTag(host), remoteTieTag: this.newTag(host) };
      if (this.byTieTags(tieTags) !== undefined) continue;
      this.#tieTags.set(association, tieTags);
      this.#byTieTags.set(tieKey(tieTags), association);
      return tieTags;
    }
  }

  /** With the peer at this address and SCTP port, whatever its UDP port. */
  at(address: string, remotePort: number): readonly SctpAssociation[] {
    return this.#byPeer.get(peerKey(address, remotePort)) ?? [];
  }

  /** The association with the sender of a packet. @param furtherAddresses that the packet names */
  withPeer(
    { address: source, udpPort }: PathAddress,
    furtherAddresses: readonly string[],
    port: number,
  ): SctpAssociation | undefined {
    for (const address of [source, ...furtherAddresses]) {
      const association = this.at(address, port).find((other) => other.mayBeAt({ address, udpPort }));
      if (association !== undefined) return association;
    }
    return undefined;
  }

  /** An unused tag other than 0 (RFC 9260 section 5.3.1). */
  newTag(host: SctpHost): number {
    for (;;) {
      const tag = host.randomUint32();
      if (tag !== 0 && !this.#byTag.has(tag)) return tag;
    }
  }

  add(association: SctpAssociation): void {
    this.#all.add(association);
    this.#byTag.set(association.localTag, association);
    this.#peerKeys.set(association, new Set());
  }

  replaceTag(association: SctpAssociation, host: SctpHost): number {
    const tag = this.newTag(host);
    this.#byTag.delete(association.localTag);
    this.#byTag.set(tag, association);
    this.#removeTieTags(association); // a late cookie of the abandoned handshake must not look like a restart
    return tag;
  }

  pathAdded(association: SctpAssociation, address: string): void {
    const key = peerKey(address, association.remotePort);
    const keys = this.#peerKeys.get(association);
    if (keys === undefined || keys.has(key)) return;
    keys.add(key);
    this.#byPeer.set(key, [...(this.#byPeer.get(key) ?? []), association]);
  }

  pathRemoved(association: SctpAssociation, address: string): void {
    const key = peerKey(address, association.remotePort);
    if (this.#peerKeys.get(association)?.delete(key) === true) this.#removeKey(association, key);
  }

  isTaken(association: SctpAssociation, remote: PathAddress): boolean {
    return this.at(remote.address, association.remotePort).some(
      (other) => other !== association && other.mayBeAt(remote),
    );
  }

  /**
   * A peer has one tag for each association. If we called it at an address that an earlier association did not know, while it was still opening that one,
   * it has answered with the same tag (RFC 9260 section 5.2.1), and the new association replaces the earlier one.
   */
  cameUp(association: SctpAssociation): void {
    const { remoteAddresses, remotePort, remoteTag } = association;
    for (const address of remoteAddresses)
      for (const other of this.at(address, remotePort))
        if (other !== association && other.remoteTag === remoteTag) other.endByRestart();
  }

  ended(association: SctpAssociation): void {
    this.#all.delete(association);
    if (this.#byTag.get(association.localTag) === association) this.#byTag.delete(association.localTag);
    for (const key of this.#peerKeys.get(association) ?? []) this.#removeKey(association, key);
    this.#peerKeys.delete(association);
    this.#removeTieTags(association);
  }

  #removeTieTags(association: SctpAssociation): void {
    const tieTags = this.#tieTags.get(association);
    if (tieTags !== undefined) this.#byTieTags.delete(tieKey(tieTags));
    this.#tieTags.delete(association);
  }

  #removeKey(association: SctpAssociation, key: string): void {
    const others = (this.#byPeer.get(key) ?? []).filter((other) => other !== association);
    if (others.length === 0) this.#byPeer.delete(key);
    else this.#byPeer.set(key, others);
  }
}

function peerKey(address: string, remotePort: number): string {
  return `${address} ${remotePort}`;
}

function tieKey({ localTieTag, remoteTieTag }: TieTags): string {
  return `${localTieTag} ${remoteTieTag}`;
}
