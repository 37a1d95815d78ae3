import type { Host, Timer } from '@rserpool/pool';

/** What runs on a {@link SharedProcessor}. */
export interface ProcessorTask {
  /** The processor's `progress` at which it wants to be called. */
  readonly dueAt: number;
  /** Must raise `dueAt` or remove the task. */
  onDue(): void;
}

/** Node's timers overflow beyond 24 days. */
const longestTimerMs = 2 ** 31 - 1;

/** Processor sharing: each of n tasks gets 1/n of the capacity. One timer serves all of them. */
export class SharedProcessor {
  readonly #host: Host;
  readonly #calculationsPerMs: number;
  readonly #onLoad: (tasks: number) => void;
  readonly #tasks: ProcessorTask[] = [];
  #progress = 0;
  #used = 0;
  #settledAtMs = 0;
  #timer: Timer | undefined;

  /** @param onLoad called whenever the number of tasks has changed */
  constructor(host: Host, calculationsPerSecond: number, onLoad: (tasks: number) => void) {
    this.#host = host;
    this.#calculationsPerMs = calculationsPerSecond / 1_000;
    this.#onLoad = onLoad;
  }

  get size(): number {
    return this.#tasks.length;
  }

  /** Calculations that a task would have got if it had always been there. So no task needs an update when others come or go. */
  get progress(): number {
    this.#settle();
    return this.#progress;
  }

  /** Calculations done for all tasks together. */
  get usedCalculations(): number {
    this.#settle();
    return this.#used;
  }

  add(task: ProcessorTask): void {
    this.#settle();
    this.#tasks.push(task);
    this.#awaitNext();
    this.#onLoad(this.size);
  }

  remove(task: ProcessorTask): void {
    const index = this.#tasks.indexOf(task);
    if (index < 0) return;
    this.#settle();
    this.#tasks.splice(index, 1);
    this.#awaitNext();
    this.#onLoad(this.size);
  }

  #settle(): void {
    const nowMs = this.#host.nowMs();
    const calculations = (nowMs - this.#settledAtMs) * this.#calculationsPerMs;
    this.#settledAtMs = nowMs;
    if (this.size === 0) return;
    this.#used += calculations;
    this.#progress += calculations / this.size;
  }

  #awaitNext(): void {
    this.#timer?.cancel();
    if (this.size === 0) return;
    const next = this.#tasks.reduce((first, task) => (task.dueAt < first.dueAt ? task : first));
    const delayMs = (Math.max(0, next.dueAt - this.progress) * this.size) / this.#calculationsPerMs;
    this.#timer = this.#host.setTimer(Math.min(delayMs, longestTimerMs), () => {
      if (delayMs <= longestTimerMs) {
        this.#progress = Math.max(this.progress, next.dueAt); // whatever was rounded
        next.onDue();
      }
      if (this.#tasks.includes(next)) this.#awaitNext();
    });
  }
}
