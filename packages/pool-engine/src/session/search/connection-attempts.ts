import type { DownReason } from '../../port/channel.ts';
import type { Host, Timer } from '../../port/host.ts';
import { ElementConnection } from './element-connection.ts';
import type { ElementConnector, SessionElement } from './element-connection.ts';
import { failureToConnect } from './element-failure.ts';
import type { ElementFailure } from './element-failure.ts';

/** An attempt that is abandoned after this share of its time counts as failed, so that the next session does not wait for it again. */
const failedShare = 0.8;

interface Attempt {
  readonly connection: ElementConnection;
  readonly beganAtMs: number;
  /** The timeout for connecting; undefined once it is connected, and waits for the earlier attempts. */
  timer: Timer | undefined;
  /** The element's machine has refused the connection. The attempt goes on, because the element may be just starting. */
  wasRefused: boolean;
}

interface ConnectionAttemptsOptions {
  readonly host: Host;
  readonly connectElement: ElementConnector;
  readonly connectTimeoutMs: number;
}

interface ConnectionAttemptsOwner {
  /** The connection now belongs to the owner. */
  onConnected(connection: ElementConnection): void;
  onFailed(elementId: number, reason: DownReason | 'timeout', failure: ElementFailure): void;
  /** An element has ended its connection while that waited for earlier attempts. */
  onDeclined(elementId: number): void;
  /** Every attempt is refused, so the owner should add one to another element. */
  onAllRefused(): void;
  /** The last attempt has failed. */
  onNoneLeft(): void;
}

/**
 * Attempts to connect to elements, in the order of preference. One that is connected wins only when all earlier ones have failed, or are refused.
 *
 * A refused attempt that is overtaken runs to its end, since only that shows whether its element has failed.
 */
export class ConnectionAttempts {
  readonly #options: ConnectionAttemptsOptions;
  readonly #owner: ConnectionAttemptsOwner;
  #attempts: Attempt[] = [];
  readonly #overtaken = new Set<Attempt>();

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
      onConnectRefused: () => this.#refused(attempt),
      // A connection that waits is paused, so it gets messages only when it is about to end.
      onMessage: () => this.#abandon(attempt, 'closed'),
      onWritable: () => undefined, // nothing has been sent yet
      onDown: (reason) => this.#abandon(attempt, reason),
    });
    const timer = host.setTimer(connectTimeoutMs, () => this.#abandon(attempt, 'timeout'));
    const attempt: Attempt = { connection, beganAtMs: host.nowMs(), timer, wasRefused: false };
    this.#attempts.push(attempt);
  }

  /** Lets the best connected attempt win, without waiting for earlier ones. @returns whether there was one */
  useBestConnected(): boolean {
    const best = this.#attempts.find(isConnected);
    if (best === undefined) return false;
    const { host, connectTimeoutMs } = this.#options;
    for (const attempt of this.#attempts.slice(0, this.#attempts.indexOf(best))) {
      if (!isRefused(attempt) && host.nowMs() - attempt.beganAtMs >= failedShare * connectTimeoutMs)
        this.#owner.onFailed(
          attempt.connection.element.elementId,
          'timeout',
          this.#failureOf(attempt, 'timeout'),
        );
    }
    best.connection.association.resume();
    this.#win(best);
    return true;
  }

  /** No callbacks follow, except `onFailed` for attempts that were overtaken. */
  discardAll(): void {
    for (const attempt of this.#attempts.splice(0)) discard(attempt);
  }

  /** Ends the overtaken attempts. Those that are still refused count as failed. */
  settleOvertaken(): void {
    for (const attempt of this.#overtaken) {
      if (isRefused(attempt)) this.#abandon(attempt, 'unreachable');
      else discard(attempt);
    }
    this.#overtaken.clear();
  }

  #refused(attempt: Attempt): void {
    attempt.wasRefused = true;
    if (!this.#overtaken.has(attempt)) this.#advance();
  }

  #connected(attempt: Attempt): void {
    if (this.#overtaken.delete(attempt)) return discard(attempt);
    attempt.timer?.cancel();
    attempt.timer = undefined;
    if (attempt === this.#leader) this.#win(attempt);
    else attempt.connection.association.pause();
  }

  /** The attempt that wins if it is connected. */
  get #leader(): Attempt | undefined {
    return this.#attempts.find((attempt) => !isRefused(attempt));
  }

  #win(winner: Attempt): void {
    for (const attempt of this.#attempts.splice(0)) {
      if (isRefused(attempt)) this.#overtaken.add(attempt);
      else if (attempt !== winner) discard(attempt);
    }
    this.#owner.onConnected(winner.connection);
  }

  #abandon(attempt: Attempt, reason: DownReason | 'timeout'): void {
    const wasOvertaken = this.#overtaken.delete(attempt);
    this.#attempts = this.#attempts.filter((other) => other !== attempt);
    const failure = this.#failureOf(attempt, reason);
    discard(attempt);
    const { elementId } = attempt.connection.element;
    if (isConnected(attempt)) this.#owner.onDeclined(elementId);
    else this.#owner.onFailed(elementId, reason, failure);
    if (!wasOvertaken) this.#advance();
  }

  #failureOf({ connection, beganAtMs }: Attempt, reason: DownReason | 'timeout'): ElementFailure {
    const waitedMs = this.#options.host.nowMs() - beganAtMs;
    return failureToConnect(connection.association, waitedMs, reason === 'timeout');
  }

  /** An attempt has failed or was refused, so another may lead now. */
  #advance(): void {
    const leader = this.#leader;
    if (this.#attempts.length === 0) this.#owner.onNoneLeft();
    else if (leader === undefined) this.#owner.onAllRefused();
    else if (isConnected(leader)) this.useBestConnected();
  }
}

function isConnected({ timer }: Attempt): boolean {
  return timer === undefined;
}

/** Whether the attempt was refused, and the element has not answered since. */
function isRefused({ wasRefused, connection }: Attempt): boolean {
  return wasRefused && connection.association.wasRefused === true;
}

function discard({ connection, timer }: Attempt): void {
  timer?.cancel();
  connection.discard();
}
