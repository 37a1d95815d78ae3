import type { Host } from '@rserpool/pool-engine';
import { MemoryBudget } from './memory-budget.ts';
import type { Reservation } from './memory-budget.ts';

/** What a server turns down or ends for lack of memory. */
export const memoryRejections = ['session', 'call', 'journal', 'subscriber'] as const;
export type MemoryRejection = (typeof memoryRejections)[number];

export interface MeasuredMemory {
  /** At `tight`, at least half of the heap is live objects. At `critical`, the process is about to crash. */
  readonly level: 'roomy' | 'tight' | 'critical';
  /** Memory outside the heap, such as Buffers. */
  readonly bufferBytes: number;
}

/** A session whose state counts against the budget. */
export interface StateHolder {
  readonly isIdle: boolean;
  /** Gives an idle session back to its client, which has the state. */
  leave(): void;
}

/** What wants memory. A `returning` session brings a state: after a pause or a failover, and with each call of a browser. */
export type Demand = 'new' | 'returning' | 'present';

/** This much can be used however full the heap is. Below it, the application's own data is what fills the heap. */
const guaranteed = 1 / 8;
/** The share of the limit up to which a demand is met, by the heap's level. */
const shares: Record<Demand, Record<MeasuredMemory['level'], number>> = {
  new: { roomy: 7 / 8, tight: guaranteed, critical: guaranteed },
  returning: { roomy: 1, tight: guaranteed, critical: guaranteed },
  present: { roomy: Infinity, tight: 5 / 4, critical: guaranteed },
};

/**
 * The part of the memory budget for what outlasts a request: states, journals, and the queues of slow subscribers.
 *
 * Their memory exists before it is counted, so {@link hold} never fails. Instead the server asks before it takes on more, and the limit
 * shrinks as the measured heap fills.
 */
export class HeldBudget extends MemoryBudget {
  readonly measure: () => MeasuredMemory;
  readonly rejections: Record<MemoryRejection, number> = { session: 0, call: 0, journal: 0, subscriber: 0 };
  /** Oldest first. */
  readonly #sessions = new Map<Reservation, StateHolder>();

  constructor(limitBytes: number, measure: () => MeasuredMemory) {
    super(limitBytes);
    this.measure = measure;
  }

  /** Counts memory that is in use already. */
  hold(reservation: Reservation, sizeBytes: number): void {
    this.resize(reservation, sizeBytes);
  }

  /** Until its reservation is released, the session may be asked to leave while it is idle. */
  addSession(reservation: Reservation, session: StateHolder): void {
    this.#sessions.set(reservation, session);
  }

  override release(reservation: Reservation): void {
    this.#sessions.delete(reservation);
    super.release(reservation);
  }

  /** Whether there is room for this much more, once idle sessions have made room. */
  admits(demand: Demand, sizeBytes = 0): boolean {
    if (this.usedBytes + sizeBytes <= guaranteed * this.limitBytes) return true;
    return this.shrinkTo(shares[demand][this.measure().level] * this.limitBytes - sizeBytes);
  }

  /** Sends idle sessions away. @returns false if more than this is still in use */
  shrinkTo(targetBytes: number): boolean {
    if (this.usedBytes <= targetBytes) return true;
    for (const session of this.#sessions.values()) {
      if (session.isIdle) session.leave();
      if (this.usedBytes <= targetBytes) return true;
    }
    return false;
  }

  /** Counts and logs what was turned down or ended. */
  onRejected(host: Host, what: MemoryRejection): void {
    this.rejections[what]++;
    this.logRejection(host, `${rejectionTexts[what]}. Raise --max-old-space-size, or add servers`);
  }
}

const rejectionTexts: Record<MemoryRejection, string> = {
  session: 'new sessions are being rejected',
  call: 'calls of sessions are being rejected',
  journal: 'calls with large journals are being stopped',
  subscriber: 'subscribers that have fallen behind are being ended',
};
