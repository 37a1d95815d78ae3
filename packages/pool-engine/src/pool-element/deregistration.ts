import type { DeregistrationResponse } from '@rserpool/wire';
import type { Timer } from '../port/host.ts';
import type { ElementContext, PoolElementEvent } from './element-context.ts';

/** After this many unanswered deregistrations (T3-deregistration) the registration is left to expire. */
const maxAttempts = 2;

/** Deregistration (RFC 5352 section 3.2): first at the home registrar, then once more at another one if there is no answer. */
export class Deregistration {
  readonly #context: ElementContext;
  readonly #elementId: number;
  readonly #onDone: () => void;
  #active = false;
  #failedAttempts = 0;
  #timer: Timer | undefined;

  /** @param onDone the deregistration has ended, with or without success */
  constructor(context: ElementContext, elementId: number, onDone: () => void) {
    this.#context = context;
    this.#elementId = elementId;
    this.#onDone = onDone;
  }

  begin(): void {
    this.#failedAttempts = 0;
    this.#request();
  }

  stop(): void {
    this.#active = false;
    this.#timer?.cancel();
  }

  /**
   * Continues with a new home registrar in the remaining time. If the deregistration had ended, a registrar still lists
   * the element, and it starts again.
   */
  onHome(): void {
    if (this.#active) this.#send();
    else this.begin();
  }

  /** Handles the home registrar's answer for this element. */
  onResponse({ causes }: DeregistrationResponse): void {
    if (!this.#active) return;
    this.#context.hunt.homeServed();
    this.#end(causes.length === 0 ? { type: 'deregistered' } : { type: 'deregistration-failed', causes });
  }

  #request(): void {
    const { host, settings } = this.#context;
    this.#active = true;
    this.#timer = host.setTimer(settings.deregistrationTimeoutMs, () => this.#timedOut());
    this.#send();
  }

  #send(): void {
    const { hunt, settings } = this.#context;
    hunt.home?.send({ type: 'deregistration', poolHandle: settings.poolHandle, elementId: this.#elementId });
  }

  #timedOut(): void {
    this.#failedAttempts++;
    if (this.#failedAttempts >= maxAttempts) {
      this.#end({ type: 'deregistration-failed', causes: [] });
    } else {
      this.#context.hunt.seekAnother();
      this.#request();
    }
  }

  #end(event: PoolElementEvent): void {
    this.stop();
    this.#context.emit(event);
    this.#onDone();
  }
}
