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
/** A server that has kept running, and still answers only this long after its loss, was out of reach. */
const outageMs = 3_000;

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
  /** Whether the client has stopped waiting for the work. Only an outage excuses that, since the work may hang at a healthy server. */
  readonly hasTimedOut?: boolean;
}

interface DoubtfulLoss extends Doubt {
  readonly serverName: string;
  readonly lostAtMs: number;
  probe?: Timer;
}

/** No callback is called inside {@link Quarantine.hold}. */
export interface QuarantineOwner {
  /** The pause is over. The work may go to any server but the spared one. */
  onPauseEnded(): void;
  /** No server other than the spared one has taken the work in time, so it fails with `gave-up`. */
  onNoOtherServer(): void;
  /** In place of that: the work may take the spared server, or the pool is simply down or out of reach. The usual waiting applies. */
  onWaitEnded?(): void;
}

/**
 * Applies the {@link PoisonRule} for a message session or a call: it runs the timers, and collects the evidence.
 *
 * Its owner reports every loss with {@link onLoss}. While the work is a suspect, the owner calls {@link hold} whenever it needs another
 * server, also after a drain, and never sends the work to the spared one. Lost servers are not excluded, since only the connection to them
 * may have broken.
 *
 * A lost server has survived if it says that it has been running without a stall since before it got the work. One that has restarted, or
 * that the work has blocked, cannot say so. Such a loss is taken back if the network was down, or if the work has made progress there.
 * Otherwise it still counts, so that work ends whose connection always breaks, but it is no reason to spare a server.
 */
export class Quarantine {
  /** Report losses to the quarantine, and progress to the rule. */
  readonly rule: PoisonRule;
  readonly #options: QuarantineOptions;
  #pauseEndsAtMs = -Infinity;
  /** The lookup for the servers that were running at the last loss. */
  #witnessLookup: Timer | undefined;
  readonly #doubtful = new Set<DoubtfulLoss>();
  #survivedCount = 0;

  constructor(options: QuarantineOptions, from?: LossCounts) {
    const { host, maxDeliveryAttempts } = options;
    this.#options = options;
    this.rule = new PoisonRule({ maxDeliveryAttempts, random: () => host.randomUint32() / 2 ** 32 }, from);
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
    const { rule } = this;
    const runningIds = selector.rankingOf?.(poolHandle)?.known ?? nobody;
    const servers = kind === 'crash' ? { lostId: elementId, runningIds } : undefined;
    this.#pauseEndsAtMs = host.nowMs() + rule.onLoss({ serverName, servers });
    this.#witnessLookup?.cancel();
    this.stop();
    if (rule.isExhausted) return;
    if (rule.recent <= 1) {
      this.#doubtful.clear();
      this.#survivedCount = 0;
    }
    if (rule.recent === 0) return;
    if (kind === 'crash') this.#lookUpWitnesses();
    if (doubt !== undefined) this.#doubtful.add({ ...doubt, serverName, lostAtMs: host.nowMs() });
    for (const loss of this.#doubtful) this.#ask(loss);
  }

  /** The work has reached a server. If the client's network was down, the lost servers can answer now. */
  onServerReached(): void {
    const nowMs = this.#options.host.nowMs();
    for (const loss of this.#doubtful) if (nowMs - loss.lostAtMs >= outageMs) this.#ask(loss);
  }

  /**
   * Waits for what is left of the pause, chooses the spared server from a fresh list, and then limits the wait for another server.
   * @returns to be cancelled when a server has taken the work, when the work has ended, and before the next hold
   */
  hold(owner: QuarantineOwner): Timer {
    const { host } = this.#options;
    const steps: Timer[] = [];
    let isCancelled = false;
    const chooseAfter = (delayMs: number, onChosen: (listed: readonly number[]) => void): void => {
      const choose = (): void =>
        void steps.push(this.#chooseSpared((listed) => isCancelled || onChosen(listed)));
      steps.push(host.setTimer(delayMs, choose));
    };
    const onTimeout = (listed: readonly number[]): void => {
      if (this.rule.mayTakeSpared) this.rule.releaseSpared();
      if (this.rule.spared === undefined) owner.onWaitEnded?.();
      else if (this.#mayBeCutOff(listed)) {
        chooseAfter(otherServerTimeoutMs, onTimeout);
        owner.onWaitEnded?.();
      } else owner.onNoOtherServer();
    };
    chooseAfter(Math.max(0, this.#pauseEndsAtMs - host.nowMs()), () => {
      if (this.rule.spared !== undefined) chooseAfter(otherServerTimeoutMs, onTimeout);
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
    for (const { probe } of this.#doubtful) probe?.cancel();
  }

  /** Registrars soon remove a dead server. One that is still listed may be running, behind a network that is down. */
  #mayBeCutOff(listed: readonly number[]): boolean {
    const last = [...this.#doubtful].at(-1);
    return last !== undefined && listed.includes(last.element.elementId);
  }

  #ask(loss: DoubtfulLoss): void {
    loss.probe?.cancel();
    loss.probe = probeServer(this.#options, loss.element, (steadySinceMs) => {
      this.#doubtful.delete(loss);
      if (steadySinceMs <= loss.givenAtMs) this.#onSurvived(loss);
    });
  }

  #onSurvived({ element, serverName, lostAtMs, hasProgressed, hasTimedOut }: DoubtfulLoss): void {
    const wasOutage = this.#options.host.nowMs() - lostAtMs >= outageMs;
    if (hasTimedOut === true && !wasOutage) return;
    if (wasOutage || hasProgressed) this.rule.takeBack(serverName);
    else this.#survivedCount++;
    this.rule.onSurvived(element.elementId);
  }

  /** The cache may be old, or have only a part of the pool. All work that a client loses at one server shares one request to the registrar. */
  #lookUpWitnesses(): void {
    const { host } = this.#options;
    const untilMs = host.nowMs() + witnessTimeoutMs;
    this.#witnessLookup = this.#list((listed) => {
      if (host.nowMs() <= untilMs) this.rule.onRunning(new Set(listed));
    });
  }

  #chooseSpared(onChosen: (listed: readonly number[]) => void): Timer {
    const { selector, poolHandle } = this.#options;
    return this.#list((listed) => {
      this.rule.chooseSpared(listed, selector.rankingOf?.(poolHandle)?.avoided ?? nobody);
      onChosen(listed);
    });
  }

  #list(onListed: (elementIds: readonly number[]) => void): Timer {
    const { selector, poolHandle } = this.#options;
    if (selector.listAll !== undefined && this.rule.hasLostServers)
      return selector.listAll(poolHandle, (elements) => onListed(elements.map(({ elementId }) => elementId)));
    onListed([]);
    return { cancel: () => undefined };
  }
}

/** For the error of work that gives up. */
export function survivedText(count: number): string {
  return `${count} of those servers kept running and lost only the connection, so check the network`;
}
