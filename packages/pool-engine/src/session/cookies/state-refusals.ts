import type { Timer } from '../../port/host.ts';
import type { SessionEngineOptions } from '../session-options.ts';

/** Unless it has a `deadlineMs`, a session looks this long for an element that accepts its state. That outlasts a restart. */
const refusedStateSearchMs = 15_000;

export const stateRefusedText =
  "a server has refused the session's state. It may need a state key that the server lacks, be a plain cookie, which needs cookies: 'plain', or be older than 'maxAgeMs'. That server's log has the reason ('state cookie refused')";

type Options = Required<Pick<SessionEngineOptions, 'host' | 'deadlineMs' | 'connectTimeoutMs'>>;

interface Owner {
  hasElement(): boolean;
  /** The time is over while the session has no element. */
  onGivenUp(): void;
}

/** What an element that the session has left has made of the session's state. */
export type StateVerdict =
  | 'refused'
  | 'accepted'
  /** It has sent the session away for another reason, possibly before it saw the state. */
  | 'unknown';

/**
 * Limits the search of a session whose state an element has refused. Another element may have the key, so one refusal does not end it.
 *
 * Elements announce only a refusal, within a round trip. So an element that is connected when the time is over gets another
 * `connectTimeoutMs`. If it keeps the session for that long, it has accepted the state.
 */
export class StateRefusals {
  readonly #options: Options;
  readonly #owner: Owner;
  #phase: 'none' | 'searching' | 'last-element' = 'none';
  #timer: Timer | undefined;

  constructor(options: Options, owner: Owner) {
    this.#options = options;
    this.#owner = owner;
  }

  /** Whether an element has refused the state, and none is known to have accepted it since. */
  get isRefused(): boolean {
    return this.#phase !== 'none';
  }

  /**
   * @param limitMs replaces the time for the search that a first refusal starts
   * @returns false if the session must end
   */
  onElementLeft(elementId: number, verdict: StateVerdict, limitMs = this.#defaultLimitMs): boolean {
    if (verdict === 'accepted') this.clear();
    else if (verdict === 'refused' && this.#phase === 'none') this.#startSearch(elementId, limitMs);
    return this.#phase !== 'last-element';
  }

  /** An element has accepted the state. */
  clear(): void {
    this.#phase = 'none';
    this.stop();
  }

  /** The session is over. `isRefused` keeps its value. */
  stop(): void {
    this.#timer?.cancel();
    this.#timer = undefined;
  }

  get #defaultLimitMs(): number {
    const { deadlineMs } = this.#options;
    return deadlineMs === Infinity ? refusedStateSearchMs : deadlineMs;
  }

  #startSearch(elementId: number, limitMs: number): void {
    const { host } = this.#options;
    const text = `${stateRefusedText}. The session keeps its state, and tries other servers for up to ${limitMs} ms`;
    host.log('warn', 'state refused', { text, elementId });
    this.#phase = 'searching';
    this.#timer = host.setTimer(limitMs, () => this.#onTimeOver());
  }

  #onTimeOver(): void {
    if (!this.#owner.hasElement()) {
      this.#owner.onGivenUp();
      return;
    }
    const { host, connectTimeoutMs } = this.#options;
    this.#phase = 'last-element';
    this.#timer = host.setTimer(connectTimeoutMs, () => this.clear());
  }
}
