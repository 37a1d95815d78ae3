// The browser client uses this file too, so it imports nothing else of the engine.
import { firstSuspectLoss, Survivors } from './survivors.ts';
import type { Survivor } from './survivors.ts';

/** Work fails at this loss in a row, unless `maxDeliveryAttempts` says otherwise. */
export const defaultMaxDeliveryAttempts = 5;
/** While a server is spared, another one has this long to take the work. Supervisors need less for a restart. */
export const otherServerTimeoutMs = 15_000;
/** Work that servers have carried for this long since its last loss is not blamed for the next one. */
export const recoveryMs = 60_000;
/** The longest pause doubles with each loss, from `min` to `max`. */
const longestPauseMs = { min: 2_000, max: 8_000 };
/** The last loss that has a pause by default. */
const mirroredLoss = defaultMaxDeliveryAttempts - 1;
/** The most servers that a warning names. */
const maxNamedServers = 5;

/** What another client needs to continue counting, when a browser makes its call again. */
export interface LossCounts {
  /** All servers that have failed while they had the work. */
  readonly total: number;
  /** The losses in a row at the same point of the work. `maxDeliveryAttempts` limits this number. */
  readonly recent: number;
  /** How long servers have carried the work since the last loss. Stops at {@link recoveryMs}. */
  readonly carriedMs: number;
  /** The server that the work has to stay off once it has outlived two losses. */
  readonly survivor?: Survivor | undefined;
}

/** What work has achieved at a server. */
export type Progress =
  /** A new checkpoint or commit. The count starts again, and the work may take the spared server in the end. */
  | 'state'
  /** Commits that the last server may have made too, and lost in its crash. The loss uses up no attempt, but the spared server stays spared. */
  | 'replay'
  /** Items of a stream or recorded steps, which can go on for ever. The count stays, but the work may take the spared server in the end. */
  | 'output';

export interface PoisonRuleOptions {
  readonly maxDeliveryAttempts: number;
  /** From 0 to 1. */
  readonly random: () => number;
}

/** A server has crashed, gone silent or lost its connection while it had the work. */
export interface Loss {
  /** For the log. */
  readonly serverName?: string;
  /** Absent if no other server is in danger, since this one has only thrown, or if the client cannot choose its servers. */
  readonly servers?: { readonly lostId: number; readonly runningIds: ReadonlySet<number> } | undefined;
}

/**
 * The rule for poison, for one piece of work: a message or job, a call with all its retries, a stream, or a request at the proxy.
 *
 * After its first loss, the work fails over at once. From the second in a row it is a suspect: it pauses for a random time, and stays off
 * one server that has outlived two of its losses. It is given up at `maxDeliveryAttempts`, or if no other server takes it within
 * {@link otherServerTimeoutMs}. {@link Progress} lifts those two limits, so work that advances is never given up.
 *
 * The class only decides. `Quarantine` adds timers, lookups and probes for the clients that have a pool user.
 */
export class PoisonRule {
  readonly #options: PoisonRuleOptions;
  #total: number;
  #recent: number;
  /** The losses in a row that `recent` lacks: those before the work has advanced, and those of the work that this one repeats. */
  #earlier = 0;
  #carriedMs: number;
  #serverNames: readonly string[] = [];
  #survivors: Survivors;
  #spared: number | undefined;
  /** Since the last loss. */
  #progress = new Set<Progress>();
  /** Before each of the last two losses, oldest first. The older one matters if the last loss is taken back. */
  #progressBefore: Set<Progress>[] = [];
  /** Where the last pause was in its range, from 0 to 1. */
  #pauseShare: number | undefined;

  constructor(options: PoisonRuleOptions, from?: LossCounts) {
    this.#options = options;
    this.#total = from?.total ?? 0;
    this.#recent = from?.recent ?? 0;
    this.#carriedMs = from?.carriedMs ?? 0;
    this.#survivors = new Survivors(from?.survivor);
  }

  /** For the HTTP proxy and SARA, which cannot pause, and so give up where other work becomes a suspect. */
  static withoutPauses(): PoisonRule {
    return new PoisonRule({ maxDeliveryAttempts: firstSuspectLoss, random: () => 0 });
  }

  get counts(): LossCounts {
    const survivor = this.#survivors.oldestOf(
      this.#spared === undefined ? this.#survivors.running : [this.#spared],
    );
    return { total: this.#total, recent: this.#recent, carriedMs: Math.floor(this.#carriedMs), survivor };
  }

  get total(): number {
    return this.#total;
  }

  get recent(): number {
    return this.#recent;
  }

  /** The last servers that were lost in a row at this client. */
  get serverNames(): readonly string[] {
    return this.#serverNames;
  }

  /** Whether the work has to pause after a loss, and to stay off the spared server. */
  get isSuspect(): boolean {
    return this.#lossesInRow >= firstSuspectLoss;
  }

  /** Whether the work has to be given up. */
  get isExhausted(): boolean {
    return this.#recent >= this.#options.maxDeliveryAttempts;
  }

  /** Whether the last loss is reported. The second in a row is, each one after the work has advanced, and the first if it ends the work. */
  get deservesWarning(): boolean {
    return this.#recent === 1 ? this.isSuspect || this.isExhausted : this.#recent === firstSuspectLoss;
  }

  /** Whether the work takes the spared server, instead of giving up, when no other has come in time. */
  get mayTakeSpared(): boolean {
    return [...(this.#progressBefore.at(-1) ?? []), ...this.#progress].some(
      (progress) => progress !== 'replay',
    );
  }

  /** False if its servers have only thrown, so that there is nothing to choose in {@link chooseSpared}. */
  get hasLostServers(): boolean {
    return this.#survivors.hasLosses;
  }

  /** The server that must not get the work, as {@link chooseSpared} has last decided. */
  get spared(): number | undefined {
    return this.isSuspect ? this.#spared : undefined;
  }

  /** The server among these that a suspect has to stay off, for clients that have a current list at all times. */
  sparedOf(elementIds: readonly number[]): number | undefined {
    return this.#survivors.sparedOf(elementIds);
  }

  /**
   * The spared server stays the same while it is listed.
   * @param failed servers that have failed for this client. One is spared only if no other survivor is listed: it may be alive, and the last.
   */
  chooseSpared(listed: readonly number[], failed?: ReadonlySet<number>): void {
    const chooseAmong = (elementIds: readonly number[]): number | undefined =>
      elementIds.find((elementId) => elementId === this.#spared) ?? this.sparedOf(elementIds);
    this.#spared =
      chooseAmong(listed.filter((elementId) => failed?.has(elementId) !== true)) ?? chooseAmong(listed);
  }

  /** The work repeats one that has failed. It is as much a suspect, but has its own attempts. */
  inherit(failed: PoisonRule): void {
    this.#earlier = failed.#lossesInRow;
    this.#survivors = failed.#survivors.copy();
  }

  /** The work may go to any server, until another one has outlived two of its losses. */
  releaseSpared(): void {
    this.#survivors = new Survivors();
    this.#spared = undefined;
  }

  onProgress(progress: Progress): void {
    this.#progress.add(progress);
  }

  /**
   * A loss after a minute of service does not count. So an old stream stays one loss behind a culprit that follows it from server to
   * server, and outlasts it.
   * @returns how long the work has to pause
   */
  onLoss({ serverName, servers }: Loss): number {
    const isForgiven = this.#carriedMs >= recoveryMs;
    this.#total++;
    this.#carriedMs = 0;
    const progress = this.#progress;
    this.#progressBefore = [...this.#progressBefore, progress].slice(-2);
    this.#progress = new Set();
    if (this.#lossesInRow === 0) this.releaseSpared();
    if (isForgiven) return 0;
    if (progress.has('state')) this.#restartCount(this.#lossesInRow);
    if (this.#spared === servers?.lostId) this.#spared = undefined;
    if (progress.has('replay') && this.#recent > 0) this.#earlier++;
    else this.#recent++;
    if (serverName !== undefined)
      this.#serverNames = [...this.#serverNames, serverName].slice(-maxNamedServers);
    if (servers !== undefined) this.#survivors.addLoss(servers.lostId, servers.runningIds);
    return this.isSuspect && !this.isExhausted ? this.#drawPauseMs() : 0;
  }

  /** A later list of the servers that were running at the last loss. */
  onRunning(runningIds: ReadonlySet<number>): void {
    this.#survivors.addWitnesses(runningIds);
  }

  /** A lost server has turned out to be unharmed, so that loss is no reason to spare another one. */
  onSurvived(lostId: number): void {
    this.#survivors.removeLoss(lostId);
    if (this.#spared !== undefined) this.#spared = this.sparedOf([this.#spared]);
  }

  /** A loss no longer counts. `total` stays, since the work was interrupted all the same. */
  takeBack(serverName: string): void {
    const index = this.#serverNames.lastIndexOf(serverName);
    const isLast = index === this.#serverNames.length - 1;
    if (isLast) for (const progress of this.#progressBefore.pop() ?? []) this.#progress.add(progress);
    this.#recent = Math.max(0, this.#recent - 1);
    this.#serverNames = this.#serverNames.filter((_, other) => other !== index);
  }

  /**
   * Adds time of service. Report it only for a stream, or for work that has recorded progress in that time, and without the time for which
   * the server was silent. Other work is never forgiven, since it may simply need that long to kill a server.
   */
  onCarried(durationMs: number): void {
    this.#carriedMs = Math.min(recoveryMs, this.#carriedMs + durationMs);
    if (this.#carriedMs >= recoveryMs) this.#restartCount(0);
  }

  get #lossesInRow(): number {
    return this.#earlier + this.#recent;
  }

  #restartCount(earlier: number): void {
    this.#earlier = earlier;
    this.#recent = 0;
    this.#serverNames = [];
  }

  /**
   * The time is random, so that a culprit and its innocent neighbours do not return together.
   *
   * The fourth pause mirrors the third: a long one follows a short one, and the reverse. So work that has returned before a culprit, and has
   * shared its fourth loss, returns after it the next time. With independent pauses, some of many innocent streams would share all five.
   */
  #drawPauseMs(): number {
    const previous = this.#recent === mirroredLoss ? this.#pauseShare : undefined;
    this.#pauseShare = previous === undefined ? this.#options.random() : 1 - previous;
    const doublings = Math.max(0, this.#recent - firstSuspectLoss);
    const longestMs = Math.min(longestPauseMs.max, longestPauseMs.min * 2 ** doublings);
    return longestMs * (0.25 + 0.75 * this.#pauseShare);
  }
}

/** Does not blame the work, which may only have shared its servers with the culprit. */
export function lossesText(count: number): string {
  return `${count === 1 ? '1 server was' : `${count} servers were`} lost`;
}
