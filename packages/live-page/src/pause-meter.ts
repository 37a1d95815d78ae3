/** A session stood still, and a server has continued it. That can be a new process of the same server. */
export interface Pause {
  readonly fromElementId: number;
  readonly pauseMs: number;
}

/**
 * Measures the pauses of one session as its client feels them: from one server's last answer to the next server's first. So a pause includes the
 * time that the client needs to notice the failure, and any wait for a server.
 */
export class PauseMeter {
  /** `reconnected`: the session has its next server, which has not answered yet. */
  #state: 'connected' | 'disconnected' | 'reconnected' = 'connected';
  #latestAnswer: { readonly elementId: number; readonly atMs: number } | undefined;

  /** The server that has answered last, unless the session has lost it. */
  get answeringElementId(): number | undefined {
    return this.#state === 'connected' ? this.#latestAnswer?.elementId : undefined;
  }

  /** How long the present pause has lasted; 0 if there is none. */
  runningPauseMs(nowMs: number): number {
    if (this.#state === 'connected' || this.#latestAnswer === undefined) return 0;
    return Math.round(nowMs - this.#latestAnswer.atMs);
  }

  onDisconnect(): void {
    this.#state = 'disconnected';
  }

  onReconnect(): void {
    this.#state = 'reconnected';
  }

  /** @returns the pause that this answer ends. A client may still read answers of the previous server while it is disconnected. */
  onAnswer(elementId: number, nowMs: number): Pause | undefined {
    const previous = this.#latestAnswer;
    this.#latestAnswer = { elementId, atMs: nowMs };
    if (this.#state !== 'reconnected') return undefined;
    this.#state = 'connected';
    return previous && { fromElementId: previous.elementId, pauseMs: Math.round(nowMs - previous.atMs) };
  }
}
