import type { Host, Timer } from '@rserpool/pool-engine';

const limit = { maxMs: 900_000, maxItems: 100_000 };

/** Ends a call with steps that runs without a caller. An endless stream, or a step that hangs, must not hold its session for ever. */
export class UnattendedLimit {
  readonly #timer: Timer;
  readonly #giveUp: () => void;
  #items = 0;

  constructor(host: Host, call: { readonly pool: string; readonly method: string }, close: () => void) {
    this.#giveUp = () => {
      const text = `a call of '${call.method}' has not ended within ${limit.maxMs} ms or ${limit.maxItems} items after its caller had gone, so it stays unfinished`;
      host.log('warn', 'unattended call given up', { text, ...call });
      close();
    };
    this.#timer = host.setTimer(limit.maxMs, this.#giveUp);
  }

  /** @returns whether the stream may go on */
  onItem(): boolean {
    if (++this.#items === limit.maxItems) this.#giveUp();
    return this.#items < limit.maxItems;
  }

  cancel(): void {
    this.#timer.cancel();
  }
}
