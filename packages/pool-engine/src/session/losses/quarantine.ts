import type { Timer } from '../../port/host.ts';
import type { SessionElement } from '../search/element-connection.ts';
import type { OnListed, SelectedElement } from '../search/element-selector.ts';
import { otherServerTimeoutMs, PoisonRule } from './poison-rule.ts';
import type { LossCounts } from './poison-rule.ts';
import { probeServer } from './server-probe.ts';
import type { ProbeOptions } from './server-probe.ts';

/** A stream that a server has carried for this long has made progress, even if it is quiet. */
export const streamProgressMs = 1_000;
/** A list that comes later after a loss may name the replacement of the lost server, which has not outlived that loss. */
const witnessTimeoutMs = 250;
/** A running server that does not answer within this time is out of reach. */
const outageMs = 3_000;
/** So many servers are asked, to tell an outage of the registrars from one of the client's network. */
const maxAskedServers = 4;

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
  /** The work fails with `gave-up`: only the spared server is left, or the loss that has reached the limit was no outage. */
  onNoOtherServer(): void;
  /** In place of that: the work may take the spared server, or the pool is simply down, full or out of reach. The usual waiting applies. */
  onWaitEnded?(): void;
}

/**
 * Applies the {@link PoisonRule} for a message session or a call: it runs the timers, and collects the evidence.
 *
 * Its owner reports every loss with {@link onLoss}. While the work is a suspect, the owner calls {@link hold} whenever it needs another
 * server, also after a drain, and never sends the work to the spared one. Lost servers are not excluded, since only the connection to them
 * may have broken.
 *
 * A loss is taken back in three cases:
 * - Neither a registrar nor a server answers, so the client's own network is down.
 * - The lost server was only out of reach: it answers late, and says that it has been running without a stall since before it got the
 *   work. One that has restarted, or that the work has blocked, cannot say so.
 * - It says so at once, and the work has made progress there. Without progress the loss still counts, so that work ends whose connection
 *   always breaks, but it is no reason to spare a server.
 */
export class Quarantine {
  /** Report losses to the quarantine, and progress to the rule. */
  readonly rule: PoisonRule;
  readonly #options: QuarantineOptions;
  #pauseEndsAtMs = -Infinity;
  /** The lookup, the probes and the timer that examine the last loss. */
  readonly #review: Timer[] = [];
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
    this.stop();
    if (rule.recent <= 1) {
      this.#doubtful.clear();
      this.#survivedCount = 0;
    }
    if (rule.recent === 0) return;
    const doubtful = doubt && { ...doubt, serverName, lostAtMs: host.nowMs() };
    if (doubtful !== undefined) this.#doubtful.add(doubtful);
    if (kind === 'crash') this.#lookUpWitnesses(doubtful);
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
    const { rule } = this;
    const steps: Timer[] = [];
    let isCancelled = false;
    const chooseAfter = (delayMs: number, onChosen: OnListed): void => {
      const choose = (): void =>
        void steps.push(this.#chooseSpared((...answer) => isCancelled || onChosen(...answer)));
      steps.push(host.setTimer(delayMs, choose));
    };
    const onTimeout: OnListed = (listed, isCached = false) => {
      if (rule.mayTakeSpared) rule.releaseSpared();
      if (rule.spared !== undefined && listed.length === 1 && !isCached) return owner.onNoOtherServer();
      if (rule.spared !== undefined) chooseAfter(otherServerTimeoutMs, onTimeout);
      owner.onWaitEnded?.();
    };
    const onPauseEnded = (): void => {
      if (rule.isExhausted) return owner.onNoOtherServer();
      if (rule.spared !== undefined) chooseAfter(otherServerTimeoutMs, onTimeout);
      owner.onPauseEnded();
    };
    chooseAfter(Math.max(0, this.#pauseEndsAtMs - host.nowMs()), (_listed, isCached = false) => {
      const mayBeTakenBack = rule.isExhausted && isCached;
      if (mayBeTakenBack) chooseAfter(outageMs, onPauseEnded);
      else onPauseEnded();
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
    for (const step of this.#review.splice(0)) step.cancel();
    for (const { probe } of this.#doubtful) probe?.cancel();
  }

  #ask(loss: DoubtfulLoss): void {
    const { host } = this.#options;
    loss.probe?.cancel();
    loss.probe = probeServer(this.#options, loss.element, (steadySinceMs) => {
      this.#doubtful.delete(loss);
      if (steadySinceMs > loss.givenAtMs) return;
      const wasOutOfReach = host.nowMs() - loss.lostAtMs >= outageMs;
      if (wasOutOfReach || (loss.hasProgressed && loss.hasTimedOut !== true)) this.#takeBack(loss);
      else if (loss.hasTimedOut !== true) {
        this.#survivedCount++;
        this.rule.onSurvived(loss.element.elementId);
      }
    });
  }

  #takeBack({ serverName, element, probe }: DoubtfulLoss): void {
    probe?.cancel();
    this.rule.takeBack(serverName);
    this.rule.onSurvived(element.elementId);
  }

  /** The cache may be old, or have only a part of the pool. All work that a client loses at one server shares one request to the registrar. */
  #lookUpWitnesses(loss: DoubtfulLoss | undefined): void {
    const { host } = this.#options;
    const untilMs = host.nowMs() + witnessTimeoutMs;
    const lookup = this.#list((listed, isCached = false) => {
      if (host.nowMs() <= untilMs) this.rule.onRunning(new Set(idsOf(listed)));
      if (isCached && loss !== undefined) this.#testNetwork(loss, listed);
    });
    this.#review.push(lookup);
  }

  /** No registrar has answered. Takes the loss back, unless a server does. */
  #testNetwork(loss: DoubtfulLoss, known: readonly SelectedElement[]): void {
    const verdict = this.#options.host.setTimer(outageMs, () => {
      if (this.#doubtful.delete(loss)) this.#takeBack(loss);
    });
    this.#review.push(verdict);
    for (const { elementId, userTransport: transport } of known.slice(0, maxAskedServers)) {
      if (transport.protocol === 'sctp' || transport.protocol === 'tcp')
        this.#review.push(probeServer(this.#options, { elementId, transport }, () => verdict.cancel()));
    }
  }

  #chooseSpared(onChosen: OnListed): Timer {
    const { selector, poolHandle } = this.#options;
    return this.#list((listed, isCached) => {
      this.rule.chooseSpared(idsOf(listed), selector.rankingOf?.(poolHandle)?.avoided);
      onChosen(listed, isCached);
    });
  }

  #list(onListed: OnListed): Timer {
    const { selector, poolHandle } = this.#options;
    if (selector.listAll !== undefined && this.rule.hasLostServers)
      return selector.listAll(poolHandle, onListed);
    onListed([]);
    return { cancel: () => undefined };
  }
}

function idsOf(elements: readonly SelectedElement[]): number[] {
  return elements.map(({ elementId }) => elementId);
}

/** For the error of work that gives up. */
export function survivedText(count: number): string {
  return `${count} of those servers kept running and lost only the connection, so check the network`;
}
