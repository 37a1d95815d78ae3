import type { AsapMessage, EnrpMessage, MessageTransport, ServerAnnounce } from '@rserpool/wire';
import type { AccessRules } from '../access/access-rules.ts';
import type { Element } from '../handlespace/element.ts';
import type { Handlespace } from '../handlespace/handlespace.ts';
import type { Channel, ChannelAcceptor } from '../port/channel.ts';
import type { PeerState } from './enrp/peer.ts';
import { RegistrarCore } from './registrar-core.ts';
import type { RegistrarHost, RegistrarEngineOptions } from './registrar-options.ts';
import { registrarSettings } from './registrar-options.ts';
import type { RegistrarStatistics } from './registrar-statistics.ts';

/** A snapshot of an entry of the peer list. */
export interface PeerView {
  readonly registrarId: number;
  readonly state: PeerState;
  /** undefined until the peer reports it. */
  readonly transport: MessageTransport | undefined;
  readonly lastHeardMs: number;
  readonly roundTripTimeMs: number | undefined;
  readonly ownedElements: number;
}

/**
 * A registrar (ENRP server). It maintains the handlespace together with its peers, and serves pool elements and users.
 * It does no I/O: the host provides channels, time and randomness.
 */
export class RegistrarEngine {
  readonly #core: RegistrarCore;

  /** @throws RangeError for an invalid registrar identifier */
  constructor(host: RegistrarHost, options: RegistrarEngineOptions) {
    this.#core = new RegistrarCore(host, registrarSettings(options));
  }

  get id(): number {
    return this.#core.id;
  }

  /** `initializing` until the handlespace is loaded; `stopped` for good. */
  get phase(): RegistrarCore['phase'] {
    return this.#core.phase;
  }

  /**
   * Whether clients should use this registrar. It must be serving, and not be refused by all its configured peers,
   * because then it would know nothing about their elements. Dead peers do not matter.
   */
  get isReady(): boolean {
    return this.#core.phase === 'serving' && this.#core.enrp.refusalByPeers === undefined;
  }

  /** Whether it has lost all its peers, or reaches none of the configured ones. It is ready all the same. */
  get isIsolated(): boolean {
    return this.#core.enrp.isolation.isIsolated;
  }

  /** Read-only: only the engine may change it. */
  get handlespace(): Handlespace {
    return this.#core.handlespace;
  }

  /** For how long users have kept reporting that they cannot reach an element; undefined if they do not. */
  reportedForMs(element: Element): number | undefined {
    const series = this.#core.asap.failureReports.seriesOf(element);
    return series && series.lastAtMs - series.firstAtMs;
  }

  /** The associations on which no element is registered: those of pool users. For metrics. @internal */
  userChannels(): Channel<AsapMessage>[] {
    const links = this.#core.asap.links.all();
    return links.flatMap((link) =>
      link.openedTo === undefined && link.elements.size === 0 ? link.channel : [],
    );
  }

  get statistics(): RegistrarStatistics {
    return this.#core.statistics;
  }

  /**
   * Accepts associations of pool elements and users, even before `start`. Their requests wait until the initialization
   * is complete.
   */
  get acceptAsap(): ChannelAcceptor<AsapMessage, AsapMessage> {
    return this.#core.asap.links.accept;
  }

  /** Accepts associations of peers. */
  get acceptEnrp(): ChannelAcceptor<EnrpMessage, EnrpMessage> {
    return this.#core.enrp.links.accept;
  }

  /** Whether a registrar is in the peer list, in any state. */
  hasPeer(registrarId: number): boolean {
    return this.#core.enrp.peers.get(registrarId) !== undefined;
  }

  peers(): PeerView[] {
    return Array.from(this.#core.enrp.peers.all(), (peer) => ({
      registrarId: peer.id,
      state: peer.state,
      transport: peer.transport,
      lastHeardMs: peer.lastHeardMs,
      roundTripTimeMs: peer.link?.channel.roundTripTimeMs(),
      ownedElements: this.#core.handlespace.ownedCount(peer.id),
    }));
  }

  /** From now on only what these rules allow is served. Associations and own elements that they do not allow end. */
  enforce(access: AccessRules): void {
    if (this.#core.phase === 'stopped') return;
    this.#core.access = access;
    this.#core.asap.gate.rulesChanged(access);
    this.#core.enrp.gate.rulesChanged(access);
  }

  /** Starts the initialization (RFC 5353 section 3.2). To be called once. */
  start(): void {
    this.#core.enrp.start();
  }

  /**
   * Stops the registrar. ENRP has no message for this. Elements lose their associations and register with another
   * registrar at once. Peers take over the rest when this registrar does not come back.
   */
  stop(): void {
    this.#core.stop();
  }

  /** A message on the ENRP server channel was received. */
  enrpAnnounced(message: EnrpMessage, source: MessageTransport): void {
    if (this.#core.phase !== 'stopped') this.#core.enrp.service.announced(message, source);
  }

  /** Another registrar's announcement to clients was received. */
  asapAnnounced(message: ServerAnnounce): void {
    this.#core.asap.announcer.heard(message);
  }
}
