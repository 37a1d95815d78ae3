import { Quarantine } from '@rserpool/pool-engine/internal';
import type { LossCounts, PoisonRule } from '@rserpool/pool-engine/internal';
import { serverName } from '@rserpool/wire';
import type { CallFailure } from '../call-failures.ts';
import type { ClientParts } from './client-parts.ts';
import type { ServerLink } from './server-link.ts';

/** What a call has done at a server that is lost. */
interface Visit {
  readonly givenAtMs: number;
  readonly hasProgressed: boolean;
}

type Client = Pick<ClientParts, 'options' | 'lossReports'>;

/** The servers that a call has lost, and what follows from that. All tries that hooks make of the call share it. */
export class CallLosses {
  readonly quarantine: Quarantine;
  readonly #client: Client;
  #lostAtMs = -Infinity;
  /** Undefined until a server is lost at this client. */
  #lastLost: ServerLink | undefined;
  #failure: CallFailure | undefined;

  /** @param from what the earlier runs of a browser's call have lost */
  constructor(client: Client, maxDeliveryAttempts: number, from?: LossCounts) {
    this.#client = client;
    this.quarantine = new Quarantine({ ...client.options, maxDeliveryAttempts, hasCommits: false }, from);
    if (this.rule.recent > 0) this.#lostAtMs = client.options.host.nowMs();
  }

  get rule(): PoisonRule {
    return this.quarantine.rule;
  }

  /**
   * The call's next server has to show that it was running at this time: that of the last loss, or the end of the pause after it. Otherwise
   * the call could go to a server that a culprit has just killed, and lose it without having run there.
   */
  get resumesAtMs(): number {
    return this.rule.isSuspect ? Math.max(this.#lostAtMs, this.quarantine.pauseEndsAtMs) : this.#lostAtMs;
  }

  /** Defined once a try has failed with `gave-up`. Further ones fail in the same way. */
  get failure(): CallFailure | undefined {
    return this.#failure;
  }

  onLoss(link: ServerLink, method: string, visit: Visit): void {
    const { options, lossReports } = this.#client;
    const { element } = link;
    const name = serverName(element.elementId, link.welcome?.hostName);
    this.#lostAtMs = options.host.nowMs();
    this.#lastLost = link;
    const doubt = { ...visit, element };
    this.quarantine.onLoss({ elementId: element.elementId, serverName: name, kind: 'crash', doubt });
    lossReports.onLoss(link, method);
    if (this.rule.deservesWarning) lossReports.warn(link, method, this.rule);
  }

  onGivenUp(method: string, failure: CallFailure): void {
    if (this.#failure === undefined && this.#lastLost !== undefined)
      this.#client.lossReports.onGivenUp(this.#lastLost, method, this.rule);
    this.#failure = failure;
  }
}
