import type { MessageTransport, Presence } from '@rserpool/wire';
import { credibleTransport, isOwnEndpoint, reachableTransport, transportKey } from '../../port/addresses.ts';
import type { RegistrarCore } from '../registrar-core.ts';
import type { EnrpLink } from './enrp-links.ts';

/** How long a registrar that has priority waits for the other one to leave. */
const patienceMs = { serving: 4_000, initializing: 1_000 } as const;

/**
 * Handles other registrars with the same identifier, which a copied configuration can cause. RFC 5353 section 3.2.1
 * requires unique identifiers but does not say what to do otherwise. Peers would mistake the two for one registrar and
 * lose elements of both. So the one that is starting stops. A registrar that has served for a while stays, whatever
 * others claim. So does one that drew its identifier at random: no configuration can have been copied, and strangers
 * must not prevent its start.
 */
export class Namesakes {
  readonly #core: RegistrarCore;
  readonly #startedMs: number;
  /**
   * Associations with a namesake: what this registrar was doing at that time, and whether the other one was asked again
   * after it had time to leave, or the log entry was written.
   */
  readonly #encounters = new WeakMap<
    EnrpLink,
    { readonly phase: 'initializing' | 'serving'; readonly isAskedAgain: boolean } | 'told'
  >();

  constructor(core: RegistrarCore) {
    this.#core = core;
    this.#startedMs = core.host.nowMs();
  }

  /** A presence with this registrar's identifier has arrived on an association. */
  presenceReceived(link: EnrpLink, presence: Presence): void {
    if (presence.replyRequired) this.#core.enrp.presences.answer(link);
    const described = presence.server?.transport ?? link.channel.remote;
    if (this.#core.settings.isIdentifierDrawn || this.#isOwn(described)) {
      // This registrar has reached itself by an address that it does not know as its own.
      if (link.openedTo !== undefined) this.#core.enrp.introductions.answeredBySelf(link);
      return;
    }
    const before = this.#encounters.get(link);
    const { host, phase, settings } = this.#core;
    if (before === 'told' || before?.isAskedAgain === false) return;
    const transport = credibleTransport(described, link.channel.remote.addresses);
    const hasPriority = this.#hasPriority(described, link.channel.local);
    const isNew = host.nowMs() - this.#startedMs < settings.timers.initializationLimitMs;
    if (before === undefined && isNew && phase !== 'stopped' && (phase === 'serving' || hasPriority)) {
      this.#encounters.set(link, { phase, isAskedAgain: false });
      if (phase === 'serving') this.#tell(transport, false);
      host.setTimer(patienceMs[phase], () => {
        this.#encounters.set(link, { phase, isAskedAgain: true });
        this.#core.enrp.presences.askOn(link);
      });
      return;
    }
    this.#encounters.set(link, 'told');
    if (before?.phase === 'serving' && hasPriority) return;
    const isLeaving = before !== undefined || isNew;
    this.#tell(transport, isLeaving);
    if (isLeaving) this.#core.stop();
  }

  #tell(transport: MessageTransport, leaving: boolean): void {
    const { host, id: registrarId, settings } = this.#core;
    host.log('error', 'another registrar has the same identifier', { registrarId, transport, leaving });
    settings.onEvent({ type: 'identifier-taken', registrarId, transport, leaving });
  }

  /** The same on the ENRP server channel, where this registrar also hears itself. */
  announced(described: MessageTransport, source: MessageTransport): void {
    if (!this.#isOwn(described))
      this.#core.enrp.introductions.introduce(credibleTransport(described, source.addresses));
  }

  #isOwn(transport: MessageTransport): boolean {
    return isOwnEndpoint(this.#core.settings.enrpTransports, transport, this.#core.host);
  }

  /** Decides which of the two has priority. Both come to the same result from what they know about each other. */
  #hasPriority(other: MessageTransport, local: MessageTransport): boolean {
    const { host, settings } = this.#core;
    const { enrpTransports } = settings;
    const own = enrpTransports.find(({ protocol }) => protocol === other.protocol) ?? enrpTransports[0];
    return transportKey(reachableTransport(own, local, host)) < transportKey(other);
  }
}
