import type { Host } from '@rserpool/pool-engine';
import type { StorePort, StoreResult } from './holder-parts.ts';

/** No call begins while this many operations are open. More would only wait in the store's driver, where they cannot be taken back. */
const maxOpenOperations = 64;
/** An operation without an answer counts for this long. A store without timeouts may never answer it. */
const lostAfterMs = 30_000;
/** What a call counts for until its entry is read: the largest state in base64. */
const unreadEntryBytes = 1_500_000;
/** Once the oldest call has waited this long, the newest goes first. In a lasting overload, all calls would otherwise begin too late. */
const overloadAfterMs = 1_000;

interface Entrant {
  readonly call: object;
  readonly sinceMs: number;
  readonly begin: () => void;
}

/**
 * Bounds the open store operations of a holder, and the bytes of the entries that its calls keep. Calls wait here before their first read.
 * One that has begun never waits again, so a busy store first ends the work that it has.
 */
export class StoreGate {
  /** The application's store, whose operations are counted. */
  readonly store: StorePort;
  readonly #host: Host;
  readonly #maxBytes: number;
  #openOperations = 0;
  /** The oldest first. Calls that have left stay until they are reached, but are not in `#waiting`. */
  readonly #queue: Entrant[] = [];
  readonly #waiting = new Set<object>();
  readonly #bytesOf = new Map<object, number>();
  #heldBytes = 0;

  constructor(store: StorePort, host: Host, maxBytes: number) {
    this.#host = host;
    this.#maxBytes = maxBytes;
    this.store = {
      get: (name, onEnd) => store.get(name, this.#counted(onEnd)),
      set: (name, stored, expectedTag, onEnd) => store.set(name, stored, expectedTag, this.#counted(onEnd)),
      remove: (name, onEnd) => store.remove(name, this.#counted(onEnd)),
    };
  }

  isWaiting(call: object): boolean {
    return this.#waiting.has(call);
  }

  /** @param begin may be called at once */
  enter(call: object, begin: () => void): void {
    this.#waiting.add(call);
    this.#queue.push({ call, sinceMs: this.#host.nowMs(), begin });
    this.#admit();
  }

  /** The call keeps an entry of this size. */
  hold(call: object, sizeBytes: number): void {
    this.#heldBytes += sizeBytes - (this.#bytesOf.get(call) ?? 0);
    this.#bytesOf.set(call, sizeBytes);
  }

  leave(call: object): void {
    this.hold(call, 0);
    this.#bytesOf.delete(call);
    this.#waiting.delete(call);
    this.#admit();
  }

  #admit(): void {
    for (;;) {
      const oldest = this.#oldest();
      const hasRoom = this.#openOperations < maxOpenOperations && this.#heldBytes < this.#maxBytes;
      if (oldest === undefined || !hasRoom) return;
      const isOverloaded = this.#host.nowMs() - oldest.sinceMs >= overloadAfterMs;
      const { call, begin } = (isOverloaded ? this.#queue.pop() : undefined) ?? oldest;
      if (!this.#waiting.delete(call)) continue;
      this.hold(call, unreadEntryBytes);
      begin();
    }
  }

  #oldest(): Entrant | undefined {
    while (this.#queue[0] !== undefined && !this.#waiting.has(this.#queue[0].call)) this.#queue.shift();
    return this.#queue[0];
  }

  #counted<Value>(onEnd: (result: StoreResult<Value>) => void): (result: StoreResult<Value>) => void {
    let isCounted = true;
    const release = (): void => {
      if (isCounted) this.#openOperations--;
      isCounted = false;
      this.#admit();
    };
    const timer = this.#host.setTimer(lostAfterMs, release);
    this.#openOperations++;
    return (result) => {
      timer.cancel();
      onEnd(result); // first, since the call's next operation goes before new calls
      release();
    };
  }
}
