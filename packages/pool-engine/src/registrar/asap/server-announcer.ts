import type { ServerAnnounce } from '@rserpool/wire';
import { scopeConflict } from '../../access/denial.ts';
import { reachableTransport } from '../../port/addresses.ts';
import { Alarm } from '../alarm.ts';
import type { RegistrarCore } from '../registrar-core.ts';

/** Another registrar counts until this many of its announcements are missing. */
const missedAnnouncements = 3;
/** Announcing registrars that make announces less frequent; more are not counted, since anybody can send to a multicast group. */
const maxCounted = 1_000;

/** A registrar that announces itself becomes a peer within this time, unless something is wrong. */
const joinWithinMs = 5_000;
const warnAgainMs = 60_000;

/**
 * Sends an ASAP_SERVER_ANNOUNCE every (N+1) * T6-Serverannounce, where N is the number of other announcing registrars.
 * So clients hear about one announcement in each T6, however many registrars there are (RFC 5352 section 3.6).
 */
export class ServerAnnouncer {
  readonly #core: RegistrarCore;
  readonly #alarm: Alarm;
  /** When each of the other registrars was last heard. */
  readonly #heardAtMs = new Map<number, number>();
  /** When to warn about each of those that are no peers. */
  readonly #warnAtMs = new Map<number, number>();

  constructor(core: RegistrarCore) {
    this.#core = core;
    this.#alarm = new Alarm(core.host);
  }

  /** Announces this registrar now and then regularly. */
  start(): void {
    const { host, id, settings } = this.#core;
    const transports = settings.asapTransports.map((transport) =>
      reachableTransport(transport, undefined, host),
    );
    host.announceAsap({ type: 'server-announce', registrarId: id, transports, ...this.#core.named });
    this.#alarm.set(this.#intervalMs(), () => this.start());
  }

  stop(): void {
    this.#alarm.cancel();
  }

  /** Another registrar's announcement was received. */
  heard(message: ServerAnnounce): void {
    if (message.registrarId === this.#core.id) return;
    if (scopeConflict(this.#core.settings.scope, message.scope) !== undefined) return;
    if (this.#heardAtMs.size < maxCounted || this.#heardAtMs.has(message.registrarId)) {
      this.#heardAtMs.set(message.registrarId, this.#core.host.nowMs());
      this.#checkIsPeer(message);
    }
  }

  /** Clients take any registrar that they hear, so all of those must share one handlespace. */
  #checkIsPeer({ registrarId, transports }: ServerAnnounce): void {
    const { enrp, host } = this.#core;
    const warnAtMs = this.#warnAtMs.get(registrarId);
    if (enrp.peers.get(registrarId) !== undefined) this.#warnAtMs.delete(registrarId);
    else if (warnAtMs === undefined) this.#warnAtMs.set(registrarId, host.nowMs() + joinWithinMs);
    else if (host.nowMs() >= warnAtMs) {
      this.#warnAtMs.set(registrarId, host.nowMs() + warnAgainMs);
      host.log('warn', 'the handlespace is split', {
        text: 'another registrar announces itself, but is no peer: check the ENRP addresses, firewalls and credentials of both, or give them different scopes',
        registrar: transports[0],
      });
    }
  }

  #intervalMs(): number {
    const { serverAnnounceMs } = this.#core.settings.timers;
    const lifeMs = missedAnnouncements * (this.#heardAtMs.size + 1) * serverAnnounceMs;
    const oldestMs = this.#core.host.nowMs() - lifeMs;
    for (const [registrarId, heardMs] of this.#heardAtMs) {
      if (heardMs >= oldestMs) continue;
      this.#heardAtMs.delete(registrarId);
      this.#warnAtMs.delete(registrarId);
    }
    return (this.#heardAtMs.size + 1) * serverAnnounceMs;
  }
}
