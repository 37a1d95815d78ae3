/** The parts of a state; a whole state has one. */
export type SavedState = readonly Uint8Array[];

/** A state that was saved after the close, and is not sent yet. */
interface LateState {
  readonly state: SavedState;
  readonly cookie: Uint8Array;
}

/**
 * Decides whether the message that the application is working on counts as processed when the element ends the session.
 *
 * A message counts as processed once the application has taken it, unless the user's state would lack its effect. It then goes back to the
 * user, except if the user has its checkpoints, from which the next element resumes it. A checkpoint is a cookie that changes the user's state.
 */
export class MessageProgress {
  /** A copy of the state that the user has. */
  #userState: SavedState = [];
  /** What the user has got since the application took its current message. */
  #checkpointCount = 0;
  #hasReply = false;
  /** How many messages directly before the current one had a checkpoint. A restored state counts as one. */
  #checkpointedInARow = 0;
  #hasUnsavedMessage = false;
  #late: LateState | undefined;
  #hasDroppedReply = false;

  /** The state that was saved after the close, while the user lacks it. */
  get unsentState(): SavedState | undefined {
    return this.#late?.state;
  }

  /** Whether a message was finished without a checkpoint, so that only a later state can include it. */
  get hasUnsavedMessage(): boolean {
    return this.#hasUnsavedMessage;
  }

  /** One checkpoint is not enough: it may only mark a short message as accepted, or come from a timer or a 'drain' listener. */
  get isResumable(): boolean {
    return this.#checkpointCount >= 2;
  }

  /** @param isCutOff whether a shutdown ends the session while the application still works on the message */
  returnsCurrentMessage(isCutOff: boolean): boolean {
    if (this.#late !== undefined) return !this.isResumable;
    // Otherwise, as after a login, the message may never change the state, and a repeat would only duplicate its effects.
    const savesAfterEachMessage = this.#checkpointedInARow >= 2;
    const isUnknownToUser = this.#checkpointCount === 0 && !this.#hasReply;
    return (isCutOff || this.#hasDroppedReply) && savesAfterEachMessage && isUnknownToUser;
  }

  isNewToUser(state: SavedState): boolean {
    const known = this.#userState;
    return state.length !== known.length || state.some((part, index) => differs(part, known[index]));
  }

  onRestored(state: SavedState): void {
    this.#userState = copyOf(state);
    this.#checkpointedInARow = 1;
  }

  onCookieSent(state: SavedState, hasCurrentMessage: boolean): void {
    if (!this.isNewToUser(state)) return;
    this.#userState = copyOf(state);
    if (hasCurrentMessage) this.#checkpointCount++;
    this.#hasUnsavedMessage = false;
  }

  /** The application has sent a message while it has a current one. */
  onReplySent(): void {
    this.#hasReply = true;
  }

  onReplyDropped(): void {
    this.#hasDroppedReply = true;
  }

  onSavedLate(state: SavedState, cookie: Uint8Array): void {
    this.#late = { state: copyOf(state), cookie };
  }

  /**
   * Call it only between two messages. After a dropped reply no state is sent, because the user would repeat a request that the state
   * includes, or miss a part of a download.
   */
  takeLateState(): LateState | undefined {
    if (this.#hasDroppedReply) return undefined;
    const late = this.#late;
    this.#late = undefined;
    return late;
  }

  onMessageFinished(): void {
    this.#hasUnsavedMessage = this.#checkpointCount === 0;
    this.#checkpointedInARow = this.#hasUnsavedMessage ? 0 : this.#checkpointedInARow + 1;
    this.#checkpointCount = 0;
    this.#hasReply = false;
  }
}

const copyOf = (state: SavedState): SavedState => state.map((part) => new Uint8Array(part));

function differs(part: Uint8Array, known: Uint8Array | undefined): boolean {
  if (part.length !== known?.length) return true;
  for (let at = 0; at < part.length; at++) if (part[at] !== known[at]) return true;
  return false;
}
