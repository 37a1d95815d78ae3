/** A stream that servers have carried for this long since its last loss did not cause that loss, so its count starts again. */
const recoveryMs = 60_000;
/** The most servers that a warning names. */
const maxNamedServers = 5;

/** What another client needs to continue counting, when a browser makes its call again. */
export interface LossCounts {
  /** All servers that have failed while they had the call. */
  readonly total: number;
  /** Those since the count last started again. `maxDeliveryAttempts` limits this number. */
  readonly recent: number;
  /** How long servers have carried the call since the last loss. Stops at {@link recoveryMs}. */
  readonly carriedMs: number;
}

/**
 * The servers that have failed during one call, including its retries by hooks.
 *
 * Items do not restart the count, because a stream can yield one at each server and then crash it. A journal entry does, because it is
 * recorded only once.
 */
export class ServerLosses implements LossCounts {
  total: number;
  recent: number;
  carriedMs: number;
  /** The last servers that were lost at this client. A new journal entry keeps them, so that a call whose every step kills is reported. */
  #servers: string[] = [];

  constructor(from?: LossCounts) {
    this.total = from?.total ?? 0;
    this.recent = from?.recent ?? 0;
    this.carriedMs = from?.carriedMs ?? 0;
  }

  get servers(): readonly string[] {
    return this.#servers;
  }

  onLoss(server: string): void {
    this.total++;
    this.recent++;
    this.carriedMs = 0;
    this.#servers = [...this.#servers, server].slice(-maxNamedServers);
  }

  onJournalEntry(): void {
    this.recent = 0;
  }

  onCarried(durationMs: number): void {
    this.carriedMs = Math.min(recoveryMs, this.carriedMs + durationMs);
    if (this.carriedMs < recoveryMs) return;
    this.recent = 0;
    this.#servers = [];
  }

  /** Whether the last loss is reported: the second one is, and so is the first if it ends the call. */
  deservesWarning(maxDeliveryAttempts = Infinity): boolean {
    return this.#servers.length === 2 || this.recent === Math.min(2, maxDeliveryAttempts);
  }
}

/** Does not blame the call, which may only have shared its servers with the culprit. */
export function lossesText(count: number): string {
  return `${count === 1 ? '1 server was' : `${count} servers were`} lost`;
}

/** Adds the number of lost servers, if there were any, to the message of a client's own error. */
export function withLosses(message: string, count: number): string {
  return count === 0 ? message : `${message.replace(/\.$/, '')}. ${lossesText(count)} during this call.`;
}
