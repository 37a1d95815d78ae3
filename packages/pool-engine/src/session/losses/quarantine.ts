import type { PoolHandle } from '@rserpool/wire';
import type { Host, Timer } from '../../port/host.ts';
import type { ElementSelector } from '../search/element-selector.ts';
import { firstSuspectLoss, LossPauses } from './server-losses.ts';
import type { LossCounts } from './server-losses.ts';
import { Survivors } from './survivors.ts';
import type { Survivor } from './survivors.ts';

/** While a server is spared, another one has this long to take the work. Supervisors need less for a restart. */
export const otherServerTimeoutMs = 15_000;
/** A list that comes later after a loss may name the replacement of the lost server, which has not outlived that loss. */
const witnessTimeoutMs = 250;

/** No server has this identifier. */
const unknownId = 0;
const nobody: ReadonlySet<number> = new Set();

export interface QuarantineOptions {
  readonly host: Host;
  readonly selector: Pick<ElementSelector, 'listAll' | 'rankingOf'>;
  readonly poolHandle: PoolHandle;
}

/** No callback is called inside {@link Quarantine.hold}. */
export interface QuarantineOwner {
  /** The pause is over. The work may go to any server but {@link Quarantine.spared}. */
  onPauseEnded(): void;
  /** No server other than the spared one has taken the work in time, so it fails with `gave-up`. */
  onNoOtherServer(): void;
  /** In place of that, if all survivors have gone meanwhile. The pool is simply down, so the usual waiting applies. */
  onNothingSpared?(): void;
}

/**
 * Keeps work that may kill its servers from emptying the pool. From its second loss in a row, the work pauses for a random time, and stays
 * off one server that has outlived at least two of those losses.
 *
 * Its owner reports every loss with {@link onLoss}. While the work is a suspect, the owner calls {@link hold} whenever it needs another
 * server, also after a drain, and never sends the work to {@link spared}. Lost servers are not excluded, since only the connection to them
 * may have broken.
 */
export class Quarantine {
  readonly #options: QuarantineOptions;
  readonly #losses: Pick<LossCounts, 'recent'>;
  #survivors = new Survivors();
  #pauseEndsAtMs = -Infinity;
  readonly #pauses = new LossPauses();
  /** The servers that were known at the last loss. */
  #known = nobody;
  #spared: number | undefined;
  /** The lookup for the servers that were running at the last loss. */
  #witnessLookup: Timer | undefined;

  /** @param losses the work's count, which the owner keeps up to date */
  constructor(options: QuarantineOptions, losses: Pick<LossCounts, 'recent'>) {
    this.#options = options;
    this.#losses = losses;
  }

  /** The server that must not get the work. It is chosen when a pause ends, and is undefined once the count has started again. */
  get spared(): number | undefined {
    return this.#losses.recent >= firstSuspectLoss ? this.#spared : undefined;
  }

  /** The server that is spared, or is likely to be. Another client continues the work with {@link inherit}. */
  get survivor(): Survivor | undefined {
    return this.#survivors.oldestOf(this.#spared === undefined ? [...this.#known] : [this.#spared]);
  }

  /** Takes a server that has outlived the work's losses at another client. */
  inherit({ elementId, outlived }: Survivor): void {
    this.#known = new Set([elementId]);
    for (let loss = 0; loss < Math.min(outlived, firstSuspectLoss); loss++)
      this.#survivors.addLoss(unknownId, this.#known);
  }

  get pauseEndsAtMs(): number {
    return this.#pauseEndsAtMs;
  }

  /**
   * Call it after the loss has been counted.
   * @param lostId undefined if the server has only thrown, so that no server is in danger
   */
  onLoss(lostId: number | undefined): void {
    const { selector, poolHandle } = this.#options;
    const { recent } = this.#losses;
    this.#witnessLookup?.cancel();
    if (recent >= firstSuspectLoss) this.#beginPause();
    else this.#startAgain();
    if (lostId === undefined || recent === 0) return;
    if (lostId === this.#spared) this.#spared = undefined;
    this.#known = selector.rankingOf?.(poolHandle)?.known ?? nobody;
    this.#survivors.addLoss(lostId, this.#known);
    this.#lookUpWitnesses();
  }

  /** A lost server has turned out to be unharmed, so that loss is no reason to spare another one. */
  onSurvived(lostId: number): void {
    this.#survivors.removeLoss(lostId);
    if (this.#spared !== undefined) this.#spared = this.#survivors.sparedOf([this.#spared]);
  }

  /**
   * Waits for what is left of the pause, chooses the spared server from a fresh list, and then limits the wait for another server.
   * @returns to be cancelled when a server has taken the work, when the work has ended, and before the next hold
   */
  hold(owner: QuarantineOwner): Timer {
    const { host } = this.#options;
    const steps: Timer[] = [];
    let isCancelled = false;
    const chooseAfter = (delayMs: number, onChosen: () => void): void => {
      const choose = (): void => void steps.push(this.#chooseSpared(() => isCancelled || onChosen()));
      steps.push(host.setTimer(delayMs, choose));
    };
    const onTimeout = (): void => {
      if (this.spared === undefined) owner.onNothingSpared?.();
      else owner.onNoOtherServer();
    };
    chooseAfter(Math.max(0, this.#pauseEndsAtMs - host.nowMs()), () => {
      if (this.spared !== undefined) chooseAfter(otherServerTimeoutMs, onTimeout);
      owner.onPauseEnded();
    });
    return {
      cancel: () => {
        isCancelled = true;
        for (const step of steps) step.cancel();
      },
    };
  }

  #beginPause(): void {
    const { host } = this.#options;
    this.#pauseEndsAtMs =
      host.nowMs() + this.#pauses.afterMs(this.#losses.recent, () => host.randomUint32() / 2 ** 32);
  }

  #startAgain(): void {
    this.#survivors = new Survivors();
    this.#pauseEndsAtMs = -Infinity;
    this.#spared = undefined;
  }

  /** The cache may be old, or have only a part of the pool. All work that a client loses at one server shares one request to the registrar. */
  #lookUpWitnesses(): void {
    const { host } = this.#options;
    const untilMs = host.nowMs() + witnessTimeoutMs;
    this.#witnessLookup = this.#list((listed) => {
      if (host.nowMs() > untilMs) return;
      this.#known = new Set(listed);
      this.#survivors.addWitnesses(this.#known);
    });
  }

  /** A server that has failed for this client is spared only if no other survivor is listed: it may be alive, and the last one. */
  #chooseSpared(onChosen: () => void): Timer {
    const { selector, poolHandle } = this.#options;
    const chooseAmong = (elementIds: readonly number[]): number | undefined =>
      elementIds.find((elementId) => elementId === this.#spared) ?? this.#survivors.sparedOf(elementIds);
    return this.#list((listed) => {
      const failed = selector.rankingOf?.(poolHandle)?.avoided ?? nobody;
      this.#spared = chooseAmong(listed.filter((elementId) => !failed.has(elementId))) ?? chooseAmong(listed);
      onChosen();
    });
  }

  #list(onListed: (elementIds: readonly number[]) => void): Timer {
    const { selector, poolHandle } = this.#options;
    if (selector.listAll !== undefined && this.#survivors.hasLosses)
      return selector.listAll(poolHandle, (elements) => onListed(elements.map(({ elementId }) => elementId)));
    onListed([]);
    return { cancel: () => undefined };
  }
}
