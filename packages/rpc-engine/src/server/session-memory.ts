import type { HeldBudget, StateHolder } from '../held-budget.ts';
import type { Reservation } from '../memory-budget.ts';
import type { Fields } from '../state-fields.ts';
import type { KeptState } from './kept-state.ts';
import type { CallServerOptions } from './server-options.ts';
import { stateHeapOf } from './state-heap.ts';
import type { StateHeap } from './state-heap.ts';

/** What a session, and each of its streams, takes beside the state. */
const sessionBytes = 3_072;
const streamBytes = 8_192;
/** A relay has three copies of a stream's token, in base64. */
const relayedCopies = 4;

type Server = Pick<CallServerOptions, 'host' | 'hasLocalRelay'>;

/** The least that a session takes which arrives with this cookie. It is known before the cookie is decrypted. */
export function leastSessionBytes(cookie: Uint8Array | undefined): number {
  return sessionBytes + (cookie?.length ?? 0);
}

/** The share of the memory budget that one session's state takes. */
export class SessionMemory {
  readonly #budget: HeldBudget;
  readonly #server: Server;
  readonly #kept: KeptState;
  readonly #reservation: Reservation = { sizeBytes: 0 };
  /** The fields that `#heap` was estimated for. */
  #fields: Fields;
  #heap: StateHeap;

  constructor(budget: HeldBudget, server: Server, session: StateHolder, kept: KeptState) {
    this.#budget = budget;
    this.#server = server;
    this.#kept = kept;
    this.#fields = kept.fields;
    this.#heap = stateHeapOf(kept.fields);
    budget.hold(this.#reservation, this.#sizeBytes(0));
    budget.addSession(this.#reservation, session);
  }

  /** Whether the session's next call, which may add to the state, can start. */
  admitsCall(): boolean {
    if (this.#budget.admits('present')) return true;
    this.#budget.onRejected(this.#server.host, 'call');
    return false;
  }

  /** A call has ended, or has become a stream. If the state has grown, idle sessions may have to leave, this one too. */
  update(streams: number): void {
    const budget = this.#budget;
    const bytesBefore = this.#reservation.sizeBytes;
    if (this.#fields !== this.#kept.fields) {
      this.#fields = this.#kept.fields;
      this.#heap = stateHeapOf(this.#fields);
    }
    if (streams > 0 && budget.usedBytes > budget.limitBytes / 2) this.#kept.dropSpare(); // it cannot leave instead
    budget.hold(this.#reservation, this.#sizeBytes(streams));
    if (this.#reservation.sizeBytes > bytesBefore) budget.shrinkTo(budget.limitBytes);
  }

  release(): void {
    this.#budget.release(this.#reservation);
  }

  /** Lazy fields count as decoded, and one object always counts, since a handler can need them at any time. */
  #sizeBytes(streams: number): number {
    const { length, textBytes, objectBytes } = this.#heap;
    const { spareObjects, replacedLength } = this.#kept;
    const replacedBytes = Math.ceil((replacedLength / (length + 1)) * objectBytes) + replacedLength;
    const objects = Math.max(1, streams + spareObjects);
    const relayBytes = this.#server.hasLocalRelay === true ? relayedCopies * length : 0;
    return (
      sessionBytes + streams * (streamBytes + relayBytes) + textBytes + objects * objectBytes + replacedBytes
    );
  }
}
