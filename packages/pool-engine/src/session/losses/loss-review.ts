import type { Timer } from '../../port/host.ts';
import type { SessionElement } from '../search/element-connection.ts';
import type { Quarantine } from './quarantine.ts';
import type { ServerLosses } from './server-losses.ts';
import { probeServer } from './server-probe.ts';
import type { ProbeOptions } from './server-probe.ts';

/** A stream that a server has carried for this long has made progress, even if it is quiet. */
export const streamProgressMs = 1_000;

/** A loss that may have been only that of a connection. */
export interface DoubtfulLoss {
  readonly element: SessionElement;
  /** As {@link ServerLosses.onLoss} has got it. */
  readonly serverName: string;
  /** When the server was given the work. */
  readonly givenAtMs: number;
  /** Whether the work has got on there. */
  readonly hasProgressed: boolean;
}

/**
 * Finds the losses of one piece of work that their servers have survived. The proof is a server's own word that it has been running without
 * a stall since before it got the work. One that has restarted, or that the work has blocked, cannot say so.
 *
 * Such a loss is taken back if the work has made progress there. Otherwise it still counts, so that work ends whose connection always
 * breaks, but it is no reason to spare a server.
 */
export class LossReview {
  readonly #options: ProbeOptions;
  readonly #losses: ServerLosses;
  readonly #quarantine: Quarantine;
  readonly #doubtful = new Set<DoubtfulLoss>();
  #probes: Timer[] = [];
  #survivedCount = 0;

  constructor(options: ProbeOptions, losses: ServerLosses, quarantine: Quarantine) {
    this.#options = options;
    this.#losses = losses;
    this.#quarantine = quarantine;
  }

  /** How many of the losses in a row were survived, and count because the work has made no progress. */
  get survivedCount(): number {
    return this.#survivedCount;
  }

  /**
   * Call it after the quarantine has heard of the loss. The servers of earlier losses are asked again, since the network may have healed.
   * @param loss undefined if there is no doubt about it
   */
  onLoss(loss: DoubtfulLoss | undefined): void {
    const { recent, isSuspect } = this.#losses;
    this.stop();
    if (!isSuspect) {
      this.#doubtful.clear();
      this.#survivedCount = 0;
    }
    if (loss !== undefined && recent > 0) this.#doubtful.add(loss);
    // An answer would change nothing for a first loss without progress.
    if (!isSuspect && loss?.hasProgressed !== true) return;
    this.#probes = Array.from(this.#doubtful, (doubtful) =>
      probeServer(this.#options, doubtful.element, (steadySinceMs) => {
        if (steadySinceMs <= doubtful.givenAtMs) this.#onSurvived(doubtful);
      }),
    );
  }

  /** Cancels the probes. The next loss starts them again. */
  stop(): void {
    for (const probe of this.#probes) probe.cancel();
    this.#probes = [];
  }

  #onSurvived(loss: DoubtfulLoss): void {
    this.#doubtful.delete(loss);
    if (loss.hasProgressed) this.#losses.takeBack(loss.serverName);
    else this.#survivedCount++;
    this.#quarantine.onSurvived(loss.element.elementId);
  }
}

/** For the error of work that gives up. */
export function survivedText(count: number): string {
  return `${count} of those servers kept running and lost only the connection, so check the network`;
}
