import type { IpAddress, MessageTransport, ServerAnnounce } from '@rserpool/wire';
import { sortPlaces } from '../names/looked-up-name.ts';
import type { LookedUpName, NamingHost, Place } from '../names/looked-up-name.ts';
import { sameEndpoint, shareAddress, transportKey } from '../port/addresses.ts';

/** IANA-registered port of ASAP (RFC 5352 section 8.2). */
const registeredAsapPort = 3863;

interface AnnouncedRegistrar {
  readonly transport: MessageTransport;
  expiresAtMs: number;
  /** The home registrar used to list it, but no longer does: it is probably gone. */
  isUnlisted: boolean;
  /** Set once it is listed as doubtful: the time from which it counts as retired. */
  retiresAtMs?: number | undefined;
}

/**
 * The registrars to choose from: configured ones, those in the home registrar's list, and announced ones while
 * T7-ENRPoutdate runs (RFC 5352 section 3.6).
 */
export class KnownRegistrars {
  readonly #host: NamingHost;
  readonly #configured: readonly MessageTransport[];
  readonly #names: readonly LookedUpName[];
  readonly #announced = new Map<string, AnnouncedRegistrar>();
  readonly #announceLifeMs: number;
  readonly #listedLifeMs: number;
  readonly #maxAnnounced: number;

  constructor(
    host: NamingHost,
    options: {
      readonly registrars: readonly Place[];
      readonly announceLifeMs: number;
      readonly listedLifeMs: number;
      readonly maxAnnounced: number;
    },
  ) {
    this.#host = host;
    const { transports, names } = sortPlaces(host, options.registrars);
    this.#configured = transports;
    this.#names = names;
    this.#announceLifeMs = options.announceLifeMs;
    this.#listedLifeMs = options.listedLifeMs;
    this.#maxAnnounced = options.maxAnnounced;
  }

  /**
   * Handles a multicast announcement: adds new transports while there is room, and extends the life of known ones.
   * @param source where the datagram came from, for an announcement without transports. The RFC then means the
   * registered port at that address, and RSPLIB the port that it was sent from, so both are added.
   * @returns whether a transport was new
   */
  announced(message: ServerAnnounce, source: MessageTransport): boolean {
    this.#forgetOutdated();
    const transports =
      message.transports.length > 0 ? message.transports : [source, { ...source, port: registeredAsapPort }];
    const expiresAtMs = this.#host.nowMs() + this.#announceLifeMs;
    let news = false;
    for (const transport of transports) {
      const key = transportKey(transport);
      const known = this.#announced.get(key);
      if (known !== undefined) {
        known.expiresAtMs = Math.max(known.expiresAtMs, expiresAtMs);
        known.isUnlisted = false;
        known.retiresAtMs = undefined;
      } else if (this.#announced.size < this.#maxAnnounced) {
        this.#announced.set(key, { transport, expiresAtMs, isUnlisted: false });
        news = true;
      }
    }
    return news;
  }

  /**
   * Handles the home registrar's list of all registrars. Listed registrars stay known until a newer list leaves them
   * out, because later there may be no registrar to ask. Those that are left out stay for a limited time. A list with
   * doubtful registrars removes no others, since it may come from a registrar that is cut off.
   * @param home stays known by the addresses that reached it
   * @returns the known registrars that are doubtful for the first time
   */
  listed({ transports, doubtfulCount = 0 }: ServerAnnounce, home: MessageTransport): MessageTransport[] {
    const certain = transports.slice(0, Math.max(0, transports.length - doubtfulCount));
    const doubtful = transports.slice(certain.length);
    const lastMs = this.#host.nowMs() + this.#listedLifeMs;
    const newlyDoubtful: MessageTransport[] = [];
    for (const [key, known] of this.#announced) {
      // Behind NAT, the home registrar may list itself only by its private address.
      if (known.expiresAtMs !== Infinity || key === transportKey(home)) continue;
      known.isUnlisted = true;
      if (doubtful.length === 0) known.expiresAtMs = lastMs;
      else if (
        known.retiresAtMs === undefined &&
        doubtful.some((one) => sameEndpoint(one, known.transport))
      ) {
        known.retiresAtMs = lastMs;
        newlyDoubtful.push(known.transport);
      }
    }
    for (const listed of certain)
      this.keep(sameEndpoint(listed, home) ? { ...home, use: listed.use } : listed);
    return newlyDoubtful;
  }

  /** Whether a registrar was listed as doubtful, and has neither answered nor been removed since. */
  isDoubtful(key: string): boolean {
    const known = this.#announced.get(key);
    return known?.retiresAtMs !== undefined && known.expiresAtMs === Infinity;
  }

  /**
   * Whether a registrar has ended so long ago that its address may belong to another installation. It may also return there, so it
   * remains the last resort of a hunt.
   */
  isRetired(key: string): boolean {
    const retiresAtMs = this.#announced.get(key)?.retiresAtMs ?? Infinity;
    return retiresAtMs <= this.#host.nowMs() && !this.#isConfigured(key);
  }

  /** Remembers a registrar until a list leaves it out. */
  keep(transport: MessageTransport): void {
    const key = transportKey(transport);
    if (this.#announced.size < this.#maxAnnounced || this.#announced.has(key))
      this.#announced.set(key, { transport, expiresAtMs: Infinity, isUnlisted: false });
  }

  /**
   * Looks up all configured names again.
   * @param onAnswer called later, once for each name
   */
  lookUpNames(onAnswer: () => void): void {
    for (const name of this.#names) name.lookUp(onAnswer);
  }

  /** Whether a name may still lead to a registrar. */
  get isLookingUp(): boolean {
    return this.#names.some(({ isPending }) => isPending);
  }

  get hasUnlisted(): boolean {
    return [...this.#announced.values()].some(({ isUnlisted }) => isUnlisted);
  }

  has(key: string): boolean {
    return this.#announced.has(key) || this.#isConfigured(key);
  }

  /** Whether a known registrar has one of these addresses, with any port. */
  isAt(addresses: readonly IpAddress[]): boolean {
    const all = [
      ...this.#configuredNow(),
      ...[...this.#announced.values()].map(({ transport }) => transport),
    ];
    return all.some((known) => shareAddress(known.addresses, addresses));
  }

  /**
   * All registrars by key, in a new random order. Configured and announced ones alternate, so that a flood of forged
   * announcements cannot push the configured ones to the end. Those that the home registrar no longer lists come last.
   */
  inRandomOrder(): Map<string, MessageTransport> {
    this.#forgetOutdated();
    const configured = this.#shuffle(
      this.#configuredNow().map((transport) => [transportKey(transport), transport] as const),
    );
    const announced = this.#shuffle([...this.#announced])
      .sort(([, one], [, other]) => Number(one.isUnlisted) - Number(other.isUnlisted))
      .map(([key, { transport }]) => [key, transport] as const);
    const all = new Map<string, MessageTransport>();
    for (let index = 0; index < Math.max(configured.length, announced.length); index++) {
      for (const entry of [announced[index], configured[index]])
        if (entry !== undefined) all.set(entry[0], entry[1]);
    }
    return all;
  }

  #isConfigured(key: string): boolean {
    return this.#configuredNow().some((transport) => transportKey(transport) === key);
  }

  #configuredNow(): readonly MessageTransport[] {
    return [...this.#configured, ...this.#names.flatMap(({ transports }) => transports)];
  }

  #forgetOutdated(): void {
    const nowMs = this.#host.nowMs();
    for (const [key, { expiresAtMs }] of this.#announced)
      if (expiresAtMs <= nowMs) this.#announced.delete(key);
  }

  /** The Fisher-Yates shuffle. */
  #shuffle<T>(items: T[]): T[] {
    const shuffled: T[] = [];
    while (items.length > 0) {
      const [item] = items.splice(this.#host.randomUint32() % items.length, 1);
      if (item !== undefined) shuffled.push(item);
    }
    return shuffled;
  }
}
