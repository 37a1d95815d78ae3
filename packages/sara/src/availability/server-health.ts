import { Outages } from './outages.ts';

export const probeIntervalMs = 200;

export interface HealthOptions {
  /** A server that is silent for this long gets no new calls. Default 800. */
  readonly suspectAfterMs?: number;
  /** One that is silent for this long is dead, and its calls end unless their media flows. Default 30,000. */
  readonly deadAfterMs?: number;
}

/**
 * 'refusing' answers 503. 'unreachable' answers this machine, but not the dispatcher's address. Only 'dead' ends calls.
 */
export const healthKinds = ['up', 'refusing', 'silent', 'unreachable', 'dead'] as const;
export type Health = (typeof healthKinds)[number];

const defaultDeadAfterMs = 30_000;
/** Media that has stopped with its server is over after this silence. */
const quietMs = 500;
/** Media that has outlived its server may pause this long, as it does between RTCP reports on hold. */
const pauseMs = 30_000;

/** What the answers of a server, and their absence, say about it. */
export class ServerHealth {
  /** One that never answers may not know OPTIONS, and counts as up while the pool vouches for it. */
  isInPool = true;
  readonly outages = new Outages();
  readonly #options: HealthOptions;
  /** Questions are counted instead of time, so that a pause of this process is no silence of the server. */
  #unanswered = 0;
  /** Questions since it was last seen working. A closed port answers them, but does not work. */
  #missed = 0;
  #last: 'nothing' | 'answer' | 'refusal' | 'closed' = 'nothing';
  #diedAtMs: number | undefined;

  constructor(options: HealthOptions) {
    this.#options = options;
  }

  get health(): Health {
    const { suspectAfterMs = 800, deadAfterMs = defaultDeadAfterMs } = this.#options;
    const silenceMs = this.#unanswered * probeIntervalMs;
    if (this.#last === 'closed' || silenceMs > deadAfterMs) return 'dead';
    if (silenceMs > suspectAfterMs) return 'silent';
    return this.#last === 'refusal' ? 'refusing' : 'up';
  }

  /** Whether it really answers, whatever it says. */
  get isReached(): boolean {
    return this.#last !== 'nothing' && (this.health === 'up' || this.health === 'refusing');
  }

  /** Whether it has been away for longer than a restart takes. */
  get isGone(): boolean {
    return this.#missed * probeIntervalMs > (this.#options.deadAfterMs ?? defaultDeadAfterMs);
  }

  onAsked(): void {
    this.outages.onAsked();
    this.#unanswered = this.#last === 'nothing' && this.isInPool ? 0 : this.#unanswered + 1;
    this.#missed = this.#last === 'closed' ? this.#missed + 1 : this.#unanswered;
    // The port was closed when it was last asked, and now nothing says so: a server without OPTIONS may be back.
    if (this.#last === 'closed' && this.isInPool && this.#unanswered * probeIntervalMs > pauseMs) {
      this.outages.onReopened();
      this.#note('nothing');
    }
  }

  /** The last question could not be sent, for a reason that is not the server's. */
  onNotAsked(): void {
    this.outages.onNotAsked();
    this.#unanswered = Math.max(0, this.#unanswered - 1);
  }

  onAnswer(isRefusal: boolean): void {
    this.outages.onAnswer();
    this.#note(isRefusal ? 'refusal' : 'answer');
  }

  /** Its machine says that nobody has the port. */
  onClosed(): void {
    this.outages.onClosed();
    this.#note('closed');
  }

  /**
   * For a dead server: whether media flows that was last heard at some time.
   * @param blindMs how long the data plane may not notice packets
   */
  flowTest(nowMs: number, blindMs: number): (mediaAtMs: number) => boolean {
    const diedAtMs = (this.#diedAtMs ??= nowMs);
    // After a long silence, media may have outlived the server long before we call it dead.
    const goneAtMs = this.#last === 'closed' ? diedAtMs : nowMs - (this.#unanswered - 1) * probeIntervalMs;
    return (mediaAtMs) =>
      nowMs - mediaAtMs < (mediaAtMs > goneAtMs + quietMs / 2 ? pauseMs : quietMs) + blindMs;
  }

  #note(last: 'nothing' | 'answer' | 'refusal' | 'closed'): void {
    this.#last = last;
    this.#unanswered = 0;
    if (last !== 'closed') this.#diedAtMs = undefined;
  }
}
