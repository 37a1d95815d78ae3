import type { AsapMessage } from '@rserpool/wire';
import type { Channel } from '../port/channel.ts';
import type { Timer } from '../port/host.ts';
import type { ElementContext } from './element-context.ts';

/** Time that the home registrar has to answer. SCTP repeats a lost packet after a second. */
const answerTimeoutMs = 2_000;
/** After an answer, the home registrar is not asked again for this long, however many others call. */
const pauseMs = 1_000;

interface Call {
  readonly channel: Channel<AsapMessage>;
  readonly registrarId: number;
}

/**
 * Handles keep-alives with the H bit. Their sender wants to become the element's home registrar because it has taken
 * over the current one (RFC 5352 section 3.4, KA2.4). Anybody can claim that, so the element first asks its home
 * registrar, and changes only if that one is silent, gone or refuses the element.
 */
export class HomeCalls {
  readonly #context: ElementContext;
  readonly #adopt: (call: Call) => boolean;
  #call: Call | undefined;
  /** Runs during the pause, then until the answer; undefined when no question is open. */
  #timer: Timer | undefined;
  #answeredAtMs = -Infinity;

  /** @param adopt returns false if the channel is down */
  constructor(context: ElementContext, adopt: (call: Call) => boolean) {
    this.#context = context;
    this.#adopt = adopt;
  }

  called(call: Call): void {
    const { host, hunt } = this.#context;
    if (hunt.home === undefined) {
      this.#adopt(call);
      return;
    }
    // A stranger who called first must not delay a known registrar.
    if (this.#timer !== undefined && !hunt.isKnown(call.channel)) return;
    this.stop();
    this.#call = call;
    const askInMs = Math.max(0, this.#answeredAtMs + pauseMs - host.nowMs());
    this.#timer = host.setTimer(askInMs, () => this.#askHome());
  }

  /** The home registrar is alive and remains the home. */
  homeAnswered(): void {
    if (this.#timer === undefined || this.#call === undefined) return;
    const { host, hunt } = this.#context;
    this.#answeredAtMs = host.nowMs();
    // The home registrar may still tell the element that the caller is right.
    const call = hunt.isKnown(this.#call.channel) ? this.#call : undefined;
    this.stop();
    this.#call = call;
  }

  /**
   * The home registrar refuses the element or ends its registration.
   * @returns the same as `homeFailed`
   */
  homeRefused(): boolean {
    return this.#call !== undefined && this.#context.hunt.isKnown(this.#call.channel) && this.homeFailed();
  }

  /**
   * The home registrar is silent or gone.
   * @returns whether another registrar had called and has become the home
   */
  homeFailed(): boolean {
    const call = this.#call;
    this.stop();
    return call !== undefined && this.#adopt(call);
  }

  stop(): void {
    this.#timer?.cancel();
    this.#timer = undefined;
    this.#call = undefined;
  }

  #askHome(): void {
    this.#context.askHome();
    this.#timer = this.#context.host.setTimer(answerTimeoutMs, () => this.homeFailed());
  }
}
