import type { DownReason } from '../port/channel.ts';
import type { Host, Timer } from '../port/host.ts';
import { ElementConnection } from './element-connection.ts';
import type { ElementConnector, SessionElement } from './element-connection.ts';

/** An attempt that is abandoned after this share of its time counts as failed, so that the next session does not wait for it again. */
const failedShare = 0.8;

interface Attempt {
  readonly connection: ElementConnection;
  readonly beganAtMs: number;
  /** The timeout for connecting; undefined once it is connected, and waits for the earlier attempts. */
  timer: Timer | undefined;
}

interface ConnectionAttemptsOptions {
  readonly host: Host;
  readonly connectElement: ElementConnector;
  readonly connectTimeoutMs: number;
}

interface ConnectionAttemptsOwner {
  /** The connection now belongs to the owner. */
  onConnected(connection: ElementConnection): void;
  onFailed(elementId: number, reason: DownReason | 'timeout'): void;
  /** An element has ended its connection while that waited for earlier attempts. */
  onDeclined(elementId: number): void;
  /** The last attempt has failed. */
  onNoneLeft(): void;
}

/** Attempts to connect to elements, in the order of preference. One that is connected wins only when all earlier ones have failed. */
export class ConnectionAttempts {
  readonly #options: ConnectionAttemptsOptions;
  readonly #owner: ConnectionAttemptsOwner;
  #attempts: Attempt[] = [];

  constructor(options: ConnectionAttemptsOptions, owner: ConnectionAttemptsOwner) {
    this.#options = options;
    this.#owner = owner;
  }

  get elementIds(): number[] {
    return this.#attempts.map(({ connection }) => connection.element.elementId);
  }

  /** Whether there are attempts, and each has gone unanswered for at least this long. */
  areAllSilentFor(durationMs: number): boolean {
    const sinceMs = this.#options.host.nowMs() - durationMs;
    const isSilent = (attempt: Attempt): boolean => !isConnected(attempt) && attempt.beganAtMs <= sinceMs;
    return this.#attempts.length > 0 && this.#attempts.every(isSilent);
  }

  add(element: SessionElement): void {
    const { host, connectElement, connectTimeoutMs } = this.#options;
    const connection = new ElementConnection(element, connectElement, {
      onUp: () => this.#connected(attempt),
      // A connection that waits is paused, so it gets messages only when it is about to end.
      onMessage: () => this.#abandon(attempt, 'closed'),
      onWritable: () => undefined, // nothing has been sent yet
      onDown: (reason) => this.#abandon(attempt, reason),
    });
    const timer = host.setTimer(connectTimeoutMs, () => this.#abandon(attempt, 'timeout'));
    const attempt: Attempt = { connection, beganAtMs: host.nowMs(), timer };
    this.#attempts.push(attempt);
  }

  /** Lets the best connected attempt win, without waiting for earlier ones. @returns whether there was one */
  useBestConnected(): boolean {
    const best = this.#attempts.find(isConnected);
    if (best === undefined) return false;
    const { host, connectTimeoutMs } = this.#options;
    for (const { connection, beganAtMs } of this.#attempts.slice(0, this.#attempts.indexOf(best))) {
      if (host.nowMs() - beganAtMs >= failedShare * connectTimeoutMs)
        this.#owner.onFailed(connection.element.elementId, 'timeout');
    }
    best.connection.association.resume();
    this.#win(best);
    return true;
  }

  /** No callbacks follow. */
  discardAll(): void {
    for (const attempt of this.#attempts.splice(0)) discard(attempt);
  }

  #connected(attempt: Attempt): void {
    attempt.timer?.cancel();
    attempt.timer = undefined;
    if (attempt === this.#attempts[0]) this.#win(attempt);
    else attempt.connection.association.pause();
  }

  #win(winner: Attempt): void {
    this.#attempts = this.#attempts.filter((attempt) => attempt !== winner);
    this.discardAll();
    this.#owner.onConnected(winner.connection);
  }

  #abandon(attempt: Attempt, reason: DownReason | 'timeout'): void {
    this.#attempts = this.#attempts.filter((other) => other !== attempt);
    discard(attempt);
    const { elementId } = attempt.connection.element;
    if (isConnected(attempt)) this.#owner.onDeclined(elementId);
    else this.#owner.onFailed(elementId, reason);
    const [next] = this.#attempts;
    if (next === undefined) this.#owner.onNoneLeft();
    else if (isConnected(next)) this.useBestConnected();
  }
}

function isConnected({ timer }: Attempt): boolean {
  return timer === undefined;
}

function discard({ connection, timer }: Attempt): void {
  timer?.cancel();
  connection.discard();
}
