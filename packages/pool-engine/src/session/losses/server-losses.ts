// The browser client uses this file too, so it imports nothing.

/** Work fails at this loss in a row, unless `maxDeliveryAttempts` says otherwise. */
export const defaultMaxDeliveryAttempts = 5;
/** From this loss in a row on, the work may be what kills its servers. */
export const firstSuspectLoss = 2;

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
  /** The losses in a row: those since the count last started again. `maxDeliveryAttempts` limits this number. */
  readonly recent: number;
  /** How long servers have carried the work since the last loss. Stops at {@link recoveryMs}. */
  readonly carriedMs: number;
}

/**
 * Counts the servers that have crashed, gone silent or lost their connection while they had one piece of work: a call with all its
 * retries, a stream, or a message.
 *
 * Items, journal entries and checkpoints do not restart the count, because work can produce one at each server and then crash it. Only a
 * minute of service does.
 */
export class ServerLosses implements LossCounts {
  total: number;
  recent: number;
  carriedMs: number;
  #servers: readonly string[] = [];

  constructor(from?: LossCounts) {
    this.total = from?.total ?? 0;
    this.recent = from?.recent ?? 0;
    this.carriedMs = from?.carriedMs ?? 0;
  }

  /** The names of the last servers that were lost in a row at this client. */
  get servers(): readonly string[] {
    return this.#servers;
  }

  /** Whether the work has to pause after a loss, and to stay off the spared server. */
  get isSuspect(): boolean {
    return this.recent >= firstSuspectLoss;
  }

  /**
   * A loss after a minute of service does not count. So an old stream stays one loss behind a culprit that follows it from server to
   * server, and outlasts it.
   * @param server its name, for the log
   */
  onLoss(server?: string): void {
    const isForgiven = this.carriedMs >= recoveryMs;
    this.total++;
    this.carriedMs = 0;
    if (isForgiven) return;
    this.recent++;
    if (server !== undefined) this.#servers = [...this.#servers, server].slice(-maxNamedServers);
  }

  /** A server that was counted has survived. `total` stays, since the work was interrupted all the same. */
  takeBack(server: string): void {
    const index = this.#servers.lastIndexOf(server);
    this.recent = Math.max(0, this.recent - 1);
    this.#servers = this.#servers.filter((_, other) => other !== index);
  }

  /**
   * Adds time of service. Report it only for a stream, or for work that has recorded progress in that time, and without the time for which
   * the server was silent. Other work is never forgiven, since it may simply need that long to kill a server.
   */
  onCarried(durationMs: number): void {
    this.carriedMs = Math.min(recoveryMs, this.carriedMs + durationMs);
    if (this.carriedMs < recoveryMs) return;
    this.recent = 0;
    this.#servers = [];
  }

  /** Whether the last loss is reported: the second in a row is, and so is the first if it ends the work. */
  deservesWarning(maxDeliveryAttempts: number): boolean {
    return this.recent === Math.min(firstSuspectLoss, maxDeliveryAttempts);
  }
}

/**
 * How long work pauses after a loss. The time is random, so that a culprit and its innocent neighbours do not return together.
 * @param losses in a row, including this one
 * @param random from 0 to 1
 */
export function pauseAfterLossMs(losses: number, random: number): number {
  if (losses < firstSuspectLoss) return 0;
  const longestMs = Math.min(longestPauseMs.max, longestPauseMs.min * 2 ** (losses - firstSuspectLoss));
  return longestMs * (0.25 + 0.75 * random);
}

/**
 * The pauses of one piece of work.
 *
 * The fourth pause mirrors the third: a long one follows a short one, and the reverse. So work that has returned before a culprit, and has
 * shared its fourth loss, returns after it the next time. With independent pauses, some of many innocent streams would share all five.
 */
export class LossPauses {
  /** Where the last pause was in its range, from 0 to 1. */
  #share: number | undefined;

  /** See {@link pauseAfterLossMs}. */
  afterMs(losses: number, random: () => number): number {
    this.#share = losses === mirroredLoss && this.#share !== undefined ? 1 - this.#share : random();
    return pauseAfterLossMs(losses, this.#share);
  }
}

/** Does not blame the work, which may only have shared its servers with the culprit. */
export function lossesText(count: number): string {
  return `${count === 1 ? '1 server was' : `${count} servers were`} lost`;
}
