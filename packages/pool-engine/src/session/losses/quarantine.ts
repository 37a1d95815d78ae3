import type { Timer } from '../../port/host.ts';
import type { SessionElement } from '../search/element-connection.ts';
import { otherServerTimeoutMs, PoisonRule } from './poison-rule.ts';
import type { LossCounts } from './poison-rule.ts';
import { probeServer } from './server-probe.ts';
import type { ProbeOptions } from './server-probe.ts';

/** A stream that a server has carried for this long has made progress, even if it is quiet. */
export const streamProgressMs = 1_000;
/** A list that comes later after a loss may name the replacement of the lost server, which has not outlived that loss. */
const witnessTimeoutMs = 250;

const nobody: ReadonlySet<number> = new Set();

export interface QuarantineOptions extends ProbeOptions {
  readonly maxDeliveryAttempts: number;
}

export interface ServerLoss {
  readonly elementId: number;
  readonly serverName: string;
  /** 'crash' also stands for silence and for a lost connection. After an 'exception', the server is still running. */
  readonly kind: 'crash' | 'exception';
  /** Set if only the connection may have failed, and the server can say so. */
  readonly doubt?: Doubt | undefined;
}

interface Doubt {
  readonly element: SessionElement;
  /** When the server was given the work. */
  readonly givenAtMs: number;
  /** Whether the work has got on there. */
  readonly hasProgressed: boolean;
}

type DoubtfulLoss = Doubt & Pick<ServerLoss, 'serverName'>;

/** No callback is called inside {@link Quarantine.hold}. */
export interface QuarantineOwner {
  /** The pause is over. The work may go to any server but the spared one. */
  onPauseEnded(): void;
  /** No server other than the spared one has taken the work in time, so it fails with `gave-up`. */
  onNoOtherServer(): void;
  /** In place of that, if all survivors have gone meanwhile. The pool is simply down, so the usual waiting applies. */
  onNothingSpared?(): void;
}

/**
 * Applies the {@link PoisonRule} for a message session or a call: it runs the timers, and collects the evidence.
 *
 * Its owner reports every loss with {@link onLoss}. While the work is a suspect, the owner calls {@link hold} whenever it needs another
 * server, also after a drain, and never sends the work to the spared one. Lost servers are not excluded, since only the connection to them
 * may have broken.
 *
 * A lost server has survived if it says that it has been running without a stall since before it got the work. One that has restarted, or
 * that the work has blocked, cannot say so. Such a loss is taken back if the work has made progress there. Otherwise it still counts, so
 * that work ends whose connection always breaks, but it is no reason to spare a server.
 */
export class Quarantine {
  readonly #options: QuarantineOptions;
  readonly #rule: PoisonRule;
  #pauseEndsAtMs = -Infinity;
  /** The lookup for the servers that were running at the last loss. */
  #witnessLookup: Timer | undefined;
  readonly #doubtful = new Set<DoubtfulLoss>();
  #probes: Timer[] = [];
  #survivedCount = 0;

  constructor(options: QuarantineOptions, from?: LossCounts) {
    const { host, maxDeliveryAttempts } = options;
    this.#options = options;
    this.#rule = new PoisonRule({ maxDeliveryAttempts, random: () => host.randomUint32() / 2 ** 32 }, from);
  }

  get rule(): Omit<PoisonRule, 'onLoss'> {
    return this.#rule;
  }

  get pauseEndsAtMs(): number {
    return this.#pauseEndsAtMs;
  }

  /** How many of the losses in a row were survived, and count because the work has made no progress. */
  get survivedCount(): number {
    return this.#survivedCount;
  }

  onLoss({ elementId, serverName, kind, doubt }: ServerLoss): void {
    const { host, selector, poolHandle } = this.#options;
    const rule = this.#rule;
    const runningIds = selector.rankingOf?.(poolHandle)?.known ?? nobody;
    const servers = kind === 'crash' ? { lostId: elementId, runningIds } : undefined;
    this.#pauseEndsAtMs = host.nowMs() + rule.onLoss({ serverName, servers });
    this.#witnessLookup?.cancel();
    this.stop();
    if (rule.isExhausted) return;
    if (!rule.isSuspect) {
      this.#doubtful.clear();
      this.#survivedCount = 0;
    }
    if (rule.recent === 0) return;
    if (kind === 'crash') this.#lookUpWitnesses();
    if (doubt !== undefined) this.#doubtful.add({ ...doubt, serverName });
    // An answer would change nothing for a first loss without progress.
    if (rule.isSuspect || doubt?.hasProgressed === true) this.#askLostServers();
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
      if (this.#rule.spared === undefined) owner.onNothingSpared?.();
      else owner.onNoOtherServer();
    };
    chooseAfter(Math.max(0, this.#pauseEndsAtMs - host.nowMs()), () => {
      if (this.#rule.spared !== undefined) chooseAfter(otherServerTimeoutMs, onTimeout);
      owner.onPauseEnded();
    });
    return {
      cancel: () => {
        isCancelled = true;
        for (const step of steps) step.cancel();
      },
    };
  }

  /** Cancels the probes. The next loss starts them again. */
  stop(): void {
    for (const probe of this.#probes) probe.cancel();
    this.#probes = [];
  }

  /** The servers of earlier losses are asked again, since the network may have healed. */
  #askLostServers(): void {
    this.#probes = Array.from(this.#doubtful, (loss) =>
      probeServer(this.#options, loss.element, (steadySinceMs) => {
        if (steadySinceMs <= loss.givenAtMs) this.#onSurvived(loss);
      }),
    );
  }

  #onSurvived(loss: DoubtfulLoss): void {
    this.#doubtful.delete(loss);
    if (loss.hasProgressed) this.#rule.takeBack(loss.serverName);
    else this.#survivedCount++;
    this.#rule.onSurvived(loss.element.elementId);
  }

  /** The cache may be old, or have only a part of the pool. All work that a client loses at one server shares one request to the registrar. */
  #lookUpWitnesses(): void {
    const { host } = this.#options;
    const untilMs = host.nowMs() + witnessTimeoutMs;
    this.#witnessLookup = this.#list((listed) => {
      if (host.nowMs() <= untilMs) this.#rule.onRunning(new Set(listed));
    });
  }

  #chooseSpared(onChosen: () => void): Timer {
    const { selector, poolHandle } = this.#options;
    return this.#list((listed) => {
      this.#rule.chooseSpared(listed, selector.rankingOf?.(poolHandle)?.avoided ?? nobody);
      onChosen();
    });
  }

  #list(onListed: (elementIds: readonly number[]) => void): Timer {
    const { selector, poolHandle } = this.#options;
    if (selector.listAll !== undefined && this.#rule.hasLostServers)
      return selector.listAll(poolHandle, (elements) => onListed(elements.map(({ elementId }) => elementId)));
    onListed([]);
    return { cancel: () => undefined };
  }
}

/** For the error of work that gives up. */
export function survivedText(count: number): string {
  return `${count} of those servers kept running and lost only the connection, so check the network`;
}
