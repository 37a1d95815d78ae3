import type { SessionTerms, SessionWelcome } from '@rserpool/wire';
import type { Message } from '../port/association.ts';

/** What a server needs to know of a message to control its load. */
export interface MessageTerms extends Pick<SessionTerms, 'kind' | 'timeoutMs'> {
  /** Returns how much of its timeout the message has used up. */
  waitedMs?(): number;
  /** Returns the number of requests that the client has refused itself since the last call. */
  takeRefusedCount?(): number;
}

/** What a server assumes until it is told otherwise. */
export const noTerms: MessageTerms = { kind: 'message', timeoutMs: Infinity };

/** A wait or a change of the timeout needs no notice up to this share of the timeout. */
const tolerance = 0.03;

/**
 * Tells one server the terms of the messages on stream 0. They hold until the next notice, so a steady flow costs nothing.
 *
 * Invariant: a server that reads terms takes a message for a request only if it is one.
 */
export class TermsSender {
  readonly #send: (notice: SessionTerms) => void;
  /** Without commits, messages precede the Welcome. RSPLIB never sends one, so only one request is announced on trust. */
  #server: 'unknown' | 'told-once' | 'reads-terms' | 'ignores-terms' = 'unknown';
  #current = noTerms;

  constructor(send: (notice: SessionTerms) => void) {
    this.#send = send;
  }

  onWelcome({ readsTerms }: SessionWelcome): void {
    this.#server = readsTerms === true ? 'reads-terms' : 'ignores-terms';
  }

  /** Call it right before each message is sent. */
  announce({ streamId }: Message, wanted: MessageTerms): void {
    if (streamId !== 0 || this.#server === 'ignores-terms') return;
    const terms = this.#server === 'told-once' ? noTerms : wanted;
    const refusedCount = terms.takeRefusedCount?.() ?? 0;
    const waitedMs = Math.floor(terms.waitedMs?.() ?? 0);
    const isNews =
      refusedCount > 0 || waitedMs > tolerance * terms.timeoutMs || !areAlike(terms, this.#current);
    if (!isNews) return;
    if (this.#server === 'unknown') this.#server = 'told-once';
    this.#current = terms;
    this.#send({
      type: 'terms',
      kind: terms.kind,
      timeoutMs: Math.ceil(terms.timeoutMs),
      waitedMs,
      refusedCount,
    });
  }
}

function areAlike(one: MessageTerms, other: MessageTerms): boolean {
  if (one.kind !== other.kind) return false;
  return one.timeoutMs === other.timeoutMs || Math.abs(one.timeoutMs / other.timeoutMs - 1) <= tolerance;
}
