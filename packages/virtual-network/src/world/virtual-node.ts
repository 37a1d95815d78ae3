import { CallbackEvent } from './event-queue.ts';
import type { EventOwner, ScheduledEvent } from './event-queue.ts';
import { theWorld } from './virtual-clock.ts';
import { VirtualHost } from './virtual-host.ts';
import type { ClockSkew } from './virtual-host.ts';
import type { VirtualNetwork } from './virtual-network.ts';

/** What a dying process drags along. */
export interface NodeUser {
  onNodeDied?(): void;
  /** Its machine has noticed that an address is gone. */
  onAddressGone?(): void;
}

/** A process with addresses of its own. Killed it stays dead; a new node may then live at the addresses. */
export class VirtualNode implements EventOwner {
  readonly network: VirtualNetwork;
  /** Its addresses now. They change by {@link VirtualNetwork.addAddress} and {@link VirtualNetwork.removeAddress}. */
  addresses: readonly string[];
  /** Addresses that other machines have too, as that of Docker's bridge: told to peers like the others, but nobody is reached there. */
  sharedAddresses: readonly string[] = [];
  readonly users = new Set<NodeUser>();
  /** Read only. */
  alive = true;
  /** Read only. Suspended, or not yet through with what waited meanwhile. */
  holding = false;
  #vanished = false;
  #suspended = false;
  #held: ScheduledEvent[] = [];
  #nextEphemeralPort: number;
  #lastAddress: string;

  /** Made by {@link VirtualNetwork.node}. */
  constructor(network: VirtualNetwork, addresses: readonly [string, ...string[]]) {
    this.network = network;
    this.addresses = addresses;
    this.#lastAddress = addresses[0];
    const range = network.portRanges > 1 ? network.portStream.nextUint32() % network.portRanges : 0;
    this.#nextEphemeralPort = 49152 + 1_000 * range;
  }

  /** The first of its addresses; while it has none, the one that it had. */
  get address(): string {
    return (this.#lastAddress = this.addresses[0] ?? this.#lastAddress);
  }

  /** What the machine tells about itself. */
  get toldAddresses(): readonly string[] {
    return this.sharedAddresses.length === 0 ? this.addresses : [...this.addresses, ...this.sharedAddresses];
  }

  /** Killed together with its machine: nobody is left to reset its connections. */
  get vanished(): boolean {
    return this.#vanished;
  }

  get suspended(): boolean {
    return this.#suspended;
  }

  get held(): readonly ScheduledEvent[] {
    return this.#held;
  }

  /** A host for an engine in this process. */
  host(name = this.address, skew?: ClockSkew): VirtualHost {
    return new VirtualHost(
      this.network.clock,
      name,
      this,
      this.network.logEntries,
      skew,
      () => this.toldAddresses,
    );
  }

  ephemeralPort(): number {
    return this.#nextEphemeralPort++;
  }

  /** Use {@link VirtualNetwork.kill}. */
  die(vanished: boolean): void {
    this.alive = false;
    this.#vanished = vanished;
    this.#held = [];
    for (const user of [...this.users]) user.onNodeDied?.();
  }

  /** Use {@link VirtualNetwork.suspend}. */
  suspend(): void {
    if (!this.alive) return;
    this.#suspended = true;
    this.holding = true;
  }

  /** Use {@link VirtualNetwork.resume}. */
  resume(): void {
    if (!this.#suspended || !this.alive) return;
    this.#suspended = false;
    this.#thawNext();
  }

  hold(event: ScheduledEvent): void {
    this.#held.push(event);
  }

  drop(event: ScheduledEvent): void {
    this.#held = this.#held.filter((other) => other !== event);
  }

  /** The oldest of what waits happens; what comes due before the last has happened waits behind it. */
  #thaw(): void {
    if (this.#suspended || !this.alive) return;
    const event = this.#held.shift();
    if (event !== undefined) this.network.clock.runHeld(event);
    this.#thawNext();
  }

  #thawNext(): void {
    this.holding = this.#suspended || this.#held.length > 0;
    if (this.#held.length > 0)
      this.network.clock.schedule(new CallbackEvent(theWorld, 'thaw', () => this.#thaw()), 0);
  }
}
