import type { Host, Timer } from '@rserpool/core';
import { streamWindow } from '../call-messages.ts';
import type { EncodedValue } from '../values.ts';

/**
 * The credit of a stream, and the item that waits for a checkpoint.
 *
 * If a reader had an item that no checkpoint covers, the next run would have to yield the very same one, which a model or a sensor cannot. So in
 * a stream with checkpoints, an item waits for the rest of the turn in which its handler goes on, and then travels with the checkpoint.
 */
export class ItemSender {
  /** There is credit for an item only when the application asks for it. */
  isPaced: boolean;
  readonly #host: Host;
  readonly #send: (item: EncodedValue, bringsCookie: boolean) => void;
  #held: { readonly item: EncodedValue; timer: Timer | undefined } | undefined;

  constructor(host: Host, isPaced: boolean, send: (item: EncodedValue, bringsCookie: boolean) => void) {
    this.#host = host;
    this.isPaced = isPaced;
    this.#send = send;
  }

  /** Whether the handler may go on behind this many items. It goes on behind one that is held if there is credit for that one. */
  hasCredit(position: number, taken: number): boolean {
    return position - Number(this.#held !== undefined) < taken + (this.isPaced ? 1 : streamWindow);
  }

  hold(item: EncodedValue): void {
    this.#held = { item, timer: undefined };
  }

  /** The handler goes on. Unless it commits at once, a held item goes alone. */
  onResumed(): void {
    if (this.#held !== undefined) this.#held.timer ??= this.#host.setTimer(0, () => this.flush());
  }

  /** A commit is coming, perhaps after another call. */
  keep(): void {
    this.#held?.timer?.cancel();
  }

  /** @param bringsCookie false if the next message does */
  flush(bringsCookie = true): void {
    const held = this.#held;
    this.drop();
    if (held !== undefined) this.#send(held.item, bringsCookie);
  }

  drop(): void {
    this.keep();
    this.#held = undefined;
  }
}
