/** How long a stream keeps its room while it has no first item. */
export const firstItemWaitMs = 1_000;
/** The most by which prompt or late first items can lead. A late one counts double. */
const maxLead = 8;

/** Whether the streams of a method yield promptly. Those that stay quiet would keep all other calls out of a server with few rooms. */
export class FirstItems {
  #promptLead = 0;

  get arePrompt(): boolean {
    return this.#promptLead >= 0;
  }

  onFirstItem(afterMs: number): void {
    const lead = this.#promptLead + (afterMs < firstItemWaitMs ? 1 : -2);
    this.#promptLead = Math.max(-maxLead, Math.min(maxLead, lead));
  }

  onRoomExpired(): void {
    this.#promptLead = -maxLead;
  }
}
