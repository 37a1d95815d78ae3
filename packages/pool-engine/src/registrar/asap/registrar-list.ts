import type { MessageTransport } from '@rserpool/wire';
import { withoutLoopback } from '../../access/loopback.ts';
import { reachableTransport, transportKey } from '../../port/addresses.ts';
import { Alarm } from '../alarm.ts';
import type { Absence, Peer } from '../enrp/peer.ts';
import type { RegistrarCore } from '../registrar-core.ts';
import { firstOf } from '../sliced-work.ts';
import type { AsapLink } from './asap-link.ts';
import { isSameMachine, machineAt, machineOfPeer } from './machines.ts';
import type { Machine } from './machines.ts';

/** Addresses of registrars that clients are told about; more are not listed. Clients try three at a time. */
const maxListedTransports = 32;
/** Collects registrars that start at about the same time into one message. */
const listDelayMs = 500;
const listsPerSlice = 200;
/** For this long, new clients of a lone registrar hear of a peer's end, since they may come from it. */
const recentEndMs = 60_000;

interface DroppedPeer {
  readonly peer: Peer;
  readonly absence: Absence;
  readonly atMs: number;
}

/**
 * Tells clients where all registrars are, so that they still find one after all their configured registrars have moved.
 * The RFCs offer this only by multicast. Here each client that asked for it gets an ASAP_SERVER_ANNOUNCE whenever there
 * is a new registrar, or one has stopped: its address may soon belong to another installation. A peer that only falls
 * silent causes no list, because clients need it during a partition.
 */
export class RegistrarList {
  readonly #core: RegistrarCore;
  /** The clients that want lists, each with the time from which it may know dropped peers. */
  readonly #readers = new Map<AsapLink, number>();
  /** The peers that were dropped since a registrar was last added. */
  #dropped: DroppedPeer[] = [];
  readonly #due = new Set<AsapLink>();
  readonly #alarm: Alarm;

  constructor(core: RegistrarCore) {
    this.#core = core;
    this.#alarm = new Alarm(core.host);
  }

  /** The client wants the list now and whenever it changes. */
  add(link: AsapLink): void {
    if (this.#readers.has(link)) return;
    const isAlone = !this.#peers().some(isActive);
    const sinceMs = this.#core.host.nowMs() - (isAlone ? recentEndMs : 0);
    this.#readers.set(link, sinceMs);
    this.#sendUpdate(link);
  }

  /** A registrar is new, or has a new address. */
  registrarAdded(): void {
    this.#dropped = [];
    this.#updateSoon();
  }

  /** The peer has left the peer list. */
  peerDropped(peer: Peer): void {
    const inUse = this.#peers().flatMap(({ asapTransports }) => asapTransports.map(transportKey));
    // It was never listed, or its successor has the same addresses.
    if (peer.asapTransports.every((transport) => inUse.includes(transportKey(transport)))) return;
    const { absence } = peer;
    this.#dropped.push({ peer, absence, atMs: this.#core.host.nowMs() });
    if (absence !== 'silent') this.#updateSoon();
  }

  /** The client is gone, or is to get a new list when it asks again. */
  forget(link: AsapLink): void {
    this.#readers.delete(link);
    this.#due.delete(link);
  }

  close(): void {
    this.#alarm.cancel();
  }

  #peers(): Peer[] {
    return [...this.#core.enrp.peers.all()];
  }

  #updateSoon(): void {
    for (const link of this.#readers.keys()) this.#due.add(link);
    if (!this.#alarm.isSet) this.#alarm.set(listDelayMs, () => this.#sendDue());
  }

  #sendDue(): void {
    for (const link of firstOf(this.#due, listsPerSlice)) {
      this.#due.delete(link);
      this.#sendUpdate(link);
    }
    if (this.#due.size > 0) this.#alarm.set(0, () => this.#sendDue());
  }

  /** A list that tells of a registrar's end keeps the silent ones that the client may know. */
  #sendUpdate(link: AsapLink): void {
    const sinceMs = this.#readers.get(link) ?? 0;
    const dropped = (wanted: Absence): Peer[] =>
      this.#dropped.flatMap(({ peer, absence, atMs }) => (absence === wanted && atMs >= sinceMs ? peer : []));
    const doubtful = dropped('doubtful');
    const peers =
      doubtful.length > 0 ? [...this.#peers(), ...dropped('silent')] : this.#peers().filter(isActive);
    this.#send(link, peers, doubtful);
  }

  /** Lists only transports with the protocol that the client uses here: it may not support the other one. */
  #send(link: AsapLink, peers: readonly Peer[], doubtful: readonly Peer[]): void {
    const core = this.#core;
    const { host, id, settings } = core;
    const { local, remote } = link.channel;
    const client = machineAt(core, link.channel);
    // A registrar of another machine would refuse a loopback element, which then stays out of its pool for good.
    const staysLocal = [...link.elements].some(
      ({ userTransport }) => withoutLoopback(userTransport) === undefined,
    );
    const usable = (all: readonly MessageTransport[], machine: Machine): MessageTransport[] => {
      const spoken = all.filter(({ protocol }) => protocol === remote.protocol);
      if (isSameMachine(client, machine)) return spoken;
      return staysLocal && client === 'here'
        ? []
        : spoken.flatMap((transport) => withoutLoopback(transport) ?? []);
    };
    const transportsOf = (peer: Peer): MessageTransport[] =>
      usable(peer.asapTransports, machineOfPeer(core, peer));
    const others = peers.flatMap(transportsOf);
    const doubted = doubtful.flatMap(transportsOf);
    if (others.length + doubted.length === 0) return;
    const own = usable(
      settings.asapTransports.map((transport) => reachableTransport(transport, local, host)),
      'here',
    );
    const transports = [...own, ...others, ...doubted].slice(0, maxListedTransports);
    const doubtfulCount = transports.length - own.length - others.length;
    link.send({
      type: 'server-announce',
      registrarId: id,
      transports,
      listsRegistrars: true,
      ...(doubtfulCount > 0 && { doubtfulCount }),
    });
  }
}

function isActive({ state }: Peer): boolean {
  return state === 'active';
}
