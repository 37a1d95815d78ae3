import type { Host } from '@rserpool/pool-engine';
import type { AddressState } from '../sessions/protocol.ts';

/** Shorter than the interval of a new owner's announcements, so that neither always follows the other at once. */
const announceIntervalMs = 400;
/** A neighbour that was cut off during a takeover has missed its announcements. So they are repeated while there can be no rival. */
const refreshIntervalMs = 3_000;
/** A dispatcher that has yielded may answer neighbours until its address has expired. */
const reunionMs = 5_000;
/** Longer than a new owner announces the address. Media that comes or pauses for less may be an effect of those announcements. */
export const contestMs = 7_000;
/** A packet that comes this long after the partner's last message shows that its sender was not cut off together with the partner. */
const provenMs = 150;
/** All servers that work answer a probe within this time. */
const probeRoundMs = 500;
/** Longer than any pause within a run of media, so that announcements for requests cannot keep such a run going. */
const reclaimIntervalMs = 15_000;

/** What a dispatcher sees of the media that clients send within its calls. */
export interface ClientMedia {
  /** A count that grows while packets come. */
  packets(): number;
  /** How long they may come without being counted. */
  readonly blindMs: number;
}

/** The time since the dispatchers have lost each other. */
export interface Separation {
  /** When the partner's last message came; -Infinity if there was none. */
  readonly sinceMs: number;
  /** When the partner's last probe came. */
  readonly probedAtMs: number;
  /** False if its host refuses connections, or if it has never been heard. */
  readonly mayPartnerLive: boolean;
  /** False if servers have answered before, and none does now. */
  readonly hearsServers: boolean;
}

/**
 * An active dispatcher's claim to the virtual IP, from one takeover until it yields.
 *
 * A standby that cannot reach the active dispatcher in any way must assume that its host is dead, so both may hold the address. Neighbours
 * send to the one that has announced it last. A new owner announces only for a few seconds, and the dispatcher that carries the calls
 * goes on for as long as it hears their clients. So the traffic stays with that one, unless it is cut off from the clients too. The other
 * one notices that servers no longer reach it at the address, and leaves its copies of the calls alone.
 */
export class AddressClaim {
  /** As of the last update. */
  state: AddressState = 'own';
  /** Packets for the address have come here since the dispatchers lost each other. */
  isEstablished = false;
  readonly #host: Host;
  readonly #media: ClientMedia | undefined;
  readonly #announce: () => void;
  readonly #beganAtMs: number;
  #packets: number | undefined;
  /** The latest run of client media without a long pause. */
  #run = { firstMs: Infinity, lastMs: -Infinity };
  /** When a server last answered whose packets for the virtual IP come here. */
  #returnedAtMs = -Infinity;
  /** When a server last answered whose packets for the virtual IP do not. */
  #divertedAtMs = -Infinity;
  #announcedAtMs: number;
  #reunitedAtMs = -Infinity;

  /** @param media undefined with direct server return, where the dispatcher sees none, and servers send nothing to the address */
  constructor(host: Host, media: ClientMedia | undefined, announce: () => void) {
    this.#host = host;
    this.#media = media;
    this.#announce = announce;
    this.#beganAtMs = this.#announcedAtMs = host.nowMs();
    this.#packets = media?.packets();
  }

  /** A server has answered the host's own address. @param reachesAddress whether it answers the virtual IP too */
  onAnswer(reachesAddress: boolean): void {
    if (reachesAddress) this.#returnedAtMs = this.#host.nowMs();
    else this.#divertedAtMs = this.#host.nowMs();
  }

  /** A client wants a server. If clients send here and servers to the partner, no call could begin at either. */
  onRequest(): void {
    if (this.#isDiverted) this.#announceEvery(reclaimIntervalMs);
  }

  /** The partner is back, or this process wakes. The partner may have held the address meanwhile. */
  onReunion(): void {
    this.#reunitedAtMs = this.#host.nowMs();
  }

  /**
   * Call this at each heartbeat.
   * @param separation undefined while the partner is heard
   * @returns whether this dispatcher defends the address
   */
  update(separation: Separation | undefined): boolean {
    const nowMs = this.#host.nowMs();
    const packets = this.#media?.packets();
    if (packets !== this.#packets)
      this.#run = { firstMs: this.#hearsClients ? this.#run.firstMs : nowMs, lastMs: nowMs };
    this.#packets = packets;
    this.state = separation === undefined ? 'own' : this.#stateDuring(separation);
    const defends = separation?.hearsServers === true && this.#carriesCalls(separation);
    this.isEstablished = separation !== undefined && this.#isEstablishedDuring(separation, defends);
    if (defends || nowMs - this.#reunitedAtMs < reunionMs) this.#announceEvery(announceIntervalMs);
    else if (separation === undefined) this.#announceEvery(refreshIntervalMs);
    return defends;
  }

  get #isDiverted(): boolean {
    return this.#divertedAtMs > this.#returnedAtMs + probeRoundMs;
  }

  get #hearsClients(): boolean {
    return this.#host.nowMs() - this.#run.lastMs < contestMs + (this.#media?.blindMs ?? 0);
  }

  #stateDuring({ sinceMs, mayPartnerLive, hearsServers }: Separation): AddressState {
    if (this.#isDiverted) return 'displaced';
    if (!mayPartnerLive) return 'own';
    const stillHearsClients =
      this.#hearsClients && this.#run.lastMs > Math.max(sinceMs, this.#returnedAtMs + probeRoundMs);
    if (!hearsServers) return stillHearsClients ? 'unconfirmed' : 'displaced';
    const isConfirmed = this.#returnedAtMs > -Infinity || this.#hearsClients;
    return isConfirmed || this.#media === undefined ? 'own' : 'unconfirmed';
  }

  #isEstablishedDuring({ sinceMs, probedAtMs }: Separation, defends: boolean): boolean {
    if (this.#isDiverted) return false;
    if (defends && (this.#media === undefined || this.#run.lastMs >= sinceMs + provenMs)) return true;
    // Probes show that packets for the address come here. If none gets through, nothing can show that between calls.
    const hasBeenProbed = probedAtMs > Math.max(sinceMs, this.#beganAtMs);
    return hasBeenProbed ? this.#host.nowMs() - probedAtMs < contestMs : this.isEstablished;
  }

  #carriesCalls({ sinceMs }: Separation): boolean {
    const hasServedBefore = this.#beganAtMs < sinceMs;
    if (this.#media === undefined) return hasServedBefore;
    const { firstMs, lastMs } = this.#run;
    if (!this.#hearsClients || lastMs + this.#media.blindMs < sinceMs + provenMs) return false;
    const hasKeptClients = hasServedBefore && firstMs < sinceMs + contestMs;
    return hasKeptClients || lastMs - firstMs > contestMs;
  }

  #announceEvery(intervalMs: number): void {
    const nowMs = this.#host.nowMs();
    if (nowMs - this.#announcedAtMs < intervalMs) return;
    this.#announcedAtMs = nowMs;
    this.#announce();
  }
}
