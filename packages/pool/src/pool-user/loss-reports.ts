import type { PositionedMessage } from '@rserpool/pool-engine';
import { ErrorCode, RSerPoolError, textWithoutCode } from '../rserpool-error.ts';

/** A client keeps the undelivered messages of this many sessions that were never closed, and counts those of further ones. */
const maxListedSessions = 8;

/** The messages that a session has not delivered by its end. There may be none if its server has called `fail`. */
export interface Loss {
  /** The pool, as errors name it. */
  readonly what: string;
  readonly undelivered: readonly PositionedMessage[];
  /** The number of further messages, which were not kept. */
  readonly lostCount: number;
  readonly cause: RSerPoolError;
}

const countOf = ({ undelivered, lostCount }: Loss): number => undelivered.length + lostCount;

export function lossText(loss: Loss): string {
  const count = countOf(loss);
  const cause = textWithoutCode(loss.cause).replace(`${loss.what}: `, '');
  const subject = count === 1 ? '1 message was' : `${count} messages were`;
  return `${subject} not delivered. Cause: ${cause}`;
}

/** The error of `close`. A server's `fail` keeps its code, since timing decides whether `send` or `close` reports it. */
export function undeliveredError(loss: Loss): RSerPoolError {
  const { what, undelivered, lostCount, cause } = loss;
  const { failure } = cause;
  if (failure !== undefined)
    return new RSerPoolError(cause.code, textWithoutCode(cause), { cause, failure, undelivered, lostCount });
  const text = `${what}: ${lossText(loss)}. To handle this, catch the error of close(); its 'undelivered' lists the messages`;
  return new RSerPoolError(ErrorCode.undelivered, text, { cause, undelivered, lostCount });
}

/** The losses of a client's sessions that no error has reported yet. The client's `close` reports them. @internal */
export class UnreportedLosses {
  readonly #listed = new Set<Loss>();
  #unlistedCount = 0;
  /** Explains the counted messages, if the listed losses have all been reported. */
  #lastUnlisted: Pick<Loss, 'what' | 'cause'> | undefined;
  #wereReported = false;

  get wereReported(): boolean {
    return this.#wereReported;
  }

  /** @returns a function that removes the loss again; call it at most once */
  add(loss: Loss): () => void {
    if (this.#listed.size < maxListedSessions) {
      this.#listed.add(loss);
      return () => void this.#listed.delete(loss);
    }
    const count = countOf(loss);
    this.#unlistedCount += count;
    this.#lastUnlisted = { what: loss.what, cause: loss.cause };
    return () => void (this.#unlistedCount -= count);
  }

  /** Call it when all sessions have ended. @throws RSerPoolError undelivered, once, with the cause of the first loss */
  report(): void {
    const losses = [...this.#listed];
    const first = losses[0] ?? (this.#unlistedCount > 0 ? this.#lastUnlisted : undefined);
    if (first === undefined || this.#wereReported) return;
    this.#wereReported = true;
    const pools = new Set([first, ...losses].map(({ what }) => what));
    throw undeliveredError({
      what: [...pools].join(', '),
      undelivered: losses.flatMap(({ undelivered }) => undelivered),
      lostCount: losses.reduce((sum, { lostCount }) => sum + lostCount, this.#unlistedCount),
      cause: first.cause,
    });
  }
}

/**
 * Tracks what the application knows of a session's loss. The session's `close` reports a loss unless it was given up. Disposal and the
 * client's `close` report it only if that has not been done.
 */
export class LossReport {
  readonly #client: UnreportedLosses;
  #loss: Loss | undefined;
  #state: 'unreported' | 'reported' | 'given-up' = 'unreported';
  #removeFromClient: (() => void) | undefined;

  constructor(client: UnreportedLosses) {
    this.#client = client;
  }

  /** Whether an error has reported the session's end, or the application has given its messages up. */
  get isSettled(): boolean {
    return this.#state !== 'unreported' || this.#client.wereReported;
  }

  get isGivenUp(): boolean {
    return this.#state === 'given-up';
  }

  /** Undefined until the session has ended, and if all its messages were delivered. */
  get loss(): Loss | undefined {
    return this.#loss;
  }

  onLoss(loss: Loss): void {
    this.#loss = loss;
    if (this.#state === 'unreported') this.#removeFromClient = this.#client.add(loss);
  }

  onReported(): void {
    if (!this.isGivenUp) this.#settle('reported');
  }

  giveUp(): void {
    this.#settle('given-up');
  }

  #settle(state: 'reported' | 'given-up'): void {
    this.#state = state;
    this.#removeFromClient?.();
    this.#removeFromClient = undefined;
  }
}
