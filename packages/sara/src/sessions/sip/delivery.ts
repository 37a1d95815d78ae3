import { PoisonRule } from '@rserpool/pool-engine/internal';
import { addressText, isSameAddress } from '../address.ts';
import type { SipServer } from '../call.ts';
import type { DispatcherHost } from '../protocol.ts';

/** A server that has got the request, and has neither refused it nor been lost. */
interface Holder {
  readonly server: SipServer;
  /** Its outages when it got the request. One that was down already has not been lost because of it. */
  readonly outages: number;
}

/** One request of a client with all its copies: which servers have it, and which were lost while they had it. */
export class Delivery {
  /**
   * - 'movable': after a loss, another server may get it.
   * - 'stuck': no other server has taken it, so the lost one gets it again when it is back.
   * - 'gave-up': the client has been told so.
   */
  state: 'movable' | 'stuck' | 'gave-up' = 'movable';
  readonly #host: DispatcherHost;
  #holders: readonly Holder[] = [];
  #losses: PoisonRule | undefined;
  #hasBeenSent = false;

  constructor(host: DispatcherHost) {
    this.#host = host;
  }

  /** Counts the holders whose probes have shown an outage. @returns undefined if no server has been lost */
  losses(): PoisonRule | undefined {
    for (const { server, outages } of this.#holders)
      if (this.#host.outagesOf(server.elementId).count > outages) this.onLoss(server);
    return this.#losses;
  }

  isHeldBy(server: SipServer): boolean {
    return this.#holders.some((holder) => isSameAddress(holder.server, server));
  }

  /** Whether the server was lost with the request, and has got no copy since. */
  hasLost(server: SipServer): boolean {
    return this.losses()?.serverNames.includes(addressText(server)) === true && !this.isHeldBy(server);
  }

  /** A crash and a restart fit between two regular probes, so a further probe follows each copy but the first. */
  onSent(server: SipServer): void {
    if (this.#hasBeenSent) this.#host.probeSoon(server.elementId);
    this.#hasBeenSent = true;
    if (this.isHeldBy(server)) return;
    this.#holders = [...this.#holders, { server, outages: this.#host.outagesOf(server.elementId).count }];
  }

  /** The server has answered 503, or could not be reached. */
  onRefused(server: SipServer): void {
    this.#holders = this.#holders.filter((holder) => !isSameAddress(holder.server, server));
  }

  onLoss(server: SipServer): void {
    if (!this.isHeldBy(server)) return;
    this.onRefused(server);
    (this.#losses ??= PoisonRule.withoutPauses()).onLoss({ serverName: addressText(server) });
  }
}
