import type { MessageTransport } from '@rserpool/wire';
import type { Host, Timer } from '../port/host.ts';

/** Long enough to decide a race between two addresses of one host, and short enough to go unnoticed if the preferred one is dead. */
const headStartMs = 250;

type Candidate = [key: string, transport: MessageTransport];

/** Lets a round of the hunt begin with the preferred registrars alone. */
export class HeadStart {
  readonly #host: Host;
  readonly #prefers: (registrar: MessageTransport) => boolean;
  readonly #onOver: () => void;
  /** 'due' until both preferred and other registrars are candidates, which may take a lookup. */
  #state: 'due' | Timer | 'over' = 'due';

  constructor(host: Host, prefers: (registrar: MessageTransport) => boolean, onOver: () => void) {
    this.#host = host;
    this.#prefers = prefers;
    this.#onOver = onOver;
  }

  get isRunning(): boolean {
    return typeof this.#state === 'object';
  }

  /** The candidates that may be tried now. */
  admit(candidates: Candidate[]): Candidate[] {
    const preferred = candidates.filter(([, transport]) => this.#prefers(transport));
    if (this.#state === 'due' && preferred.length > 0 && preferred.length < candidates.length) {
      this.#state = this.#host.setTimer(headStartMs, () => {
        this.#state = 'over';
        this.#onOver();
      });
    }
    return this.isRunning ? preferred : candidates;
  }

  /** The round has ended. */
  reset(): void {
    if (typeof this.#state === 'object') this.#state.cancel();
    this.#state = 'due';
  }
}
