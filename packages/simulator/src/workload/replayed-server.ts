import { IndexedHeap } from '@rserpool/pool-engine';
import type { Host, Timer } from '@rserpool/pool-engine';
import { paceOf } from './concurrency.ts';
import type { Limits } from './concurrency.ts';

/** What a server works on. */
export interface Work {
  readonly sizeMs: number;
}

/** The processors, workers and queue of one server. One timer serves all its requests. */
export class ReplayedServer<W extends Work> {
  /** Milliseconds of size that it has done. */
  doneMs = 0;
  readonly #host: Host;
  readonly #speed: number;
  readonly #limits: Limits;
  readonly #onDone: (work: W) => void;
  /** The slots of the requests in work, by the progress at which each is done. */
  readonly #due = new IndexedHeap();
  readonly #slots: (W | undefined)[] = [];
  readonly #freeSlots: number[] = [];
  #queue: W[] = [];
  /** How many have left the queue. Shifting a long array would copy it. */
  #dequeued = 0;
  /** The work that a request would have got if it had always been in work. So none needs an update when others come or go. */
  #progress = 0;
  #settledAtMs = 0;
  #timer: Timer | undefined;

  constructor(host: Host, speed: number, limits: Limits, onDone: (work: W) => void) {
    this.#host = host;
    this.#speed = speed;
    this.#limits = limits;
    this.#onDone = onDone;
  }

  /** In work or waiting. */
  get requests(): number {
    return this.#due.size + this.#queue.length - this.#dequeued;
  }

  add(work: W): void {
    if (this.#due.size >= this.#limits.workers) {
      this.#queue.push(work);
      return;
    }
    this.#settle();
    this.#begin(work);
    this.#awaitNext();
  }

  /** @returns the requests that are lost */
  kill(): W[] {
    this.#settle();
    this.#timer?.cancel();
    return [...this.#slots.filter((work) => work !== undefined), ...this.#queue.slice(this.#dequeued)];
  }

  #begin(work: W): void {
    const slot = this.#freeSlots.pop() ?? this.#slots.length;
    this.#slots[slot] = work;
    this.#due.add(slot, this.#progress + work.sizeMs, slot);
  }

  get #pace(): number {
    return this.#speed * paceOf(this.#limits, this.#due.size);
  }

  #settle(): void {
    const nowMs = this.#host.nowMs();
    const gain = (nowMs - this.#settledAtMs) * this.#pace;
    this.#settledAtMs = nowMs;
    this.#progress = this.#due.size === 0 ? 0 : this.#progress + gain;
    this.doneMs += gain * this.#due.size;
  }

  #awaitNext(): void {
    this.#timer?.cancel();
    const slot = this.#due.first();
    if (slot < 0) return;
    const delayMs = Math.max(0, this.#due.major(slot) - this.#progress) / this.#pace;
    this.#timer = this.#host.setTimer(delayMs, () => this.#complete(slot));
  }

  #complete(slot: number): void {
    const work = this.#slots[slot];
    this.#settle();
    this.#due.remove(slot);
    this.#slots[slot] = undefined;
    this.#freeSlots.push(slot);
    const next = this.#queue[this.#dequeued];
    if (next !== undefined) this.#begin(next);
    if (next !== undefined && ++this.#dequeued === this.#queue.length)
      [this.#queue, this.#dequeued] = [[], 0];
    this.#awaitNext();
    if (work !== undefined) this.#onDone(work);
  }
}
