import { setImmediate } from '@rserpool/runtime';
import type { Koffi, PollEvents, PollHandle } from './koffi.ts';

/**
 * Watches a descriptor in the event loop, without polling or another thread. It is level-triggered: as long as a wanted event persists, it is
 * reported again in each turn.
 */
export class Readiness {
  readonly #onReady: (ready: PollEvents) => void;
  readonly #handle: PollHandle;
  #wanted: PollEvents = { readable: true, writable: false };
  #closed = false;
  #isStopped = false;
  #ready: PollEvents | undefined;

  /** Initially watches for reading. */
  constructor(koffi: Koffi, fd: number, onReady: (ready: PollEvents) => void) {
    this.#onReady = onReady;
    this.#handle = koffi.node.poll(fd, this.#wanted, this.#onPoll);
  }

  want(wanted: PollEvents): void {
    const { readable, writable } = this.#wanted;
    if (this.#closed || (wanted.readable === readable && wanted.writable === writable)) return;
    this.#wanted = wanted;
    this.#handle.start(wanted, this.#onPoll);
  }

  /** Call this before you close the descriptor. */
  close(): void {
    if (this.#closed) return;
    this.#closed = true;
    this.#handle.close();
  }

  /**
   * Postpones the notification to a later phase of the same turn, where Node.js handles exceptions and promises. If the socket has an error,
   * libuv stops watching and reports no events, but reading and writing will return the error.
   */
  readonly #onPoll = (status: number, ready: PollEvents): void => {
    const isFirst = this.#ready === undefined;
    this.#isStopped = status < 0;
    this.#ready = this.#isStopped ? { readable: true, writable: true } : ready;
    if (isFirst) setImmediate(this.#notify);
  };

  readonly #notify = (): void => {
    const ready = this.#ready;
    this.#ready = undefined;
    if (this.#closed || ready === undefined) return;
    this.#onReady(ready);
    if (this.#isStopped) this.#restart();
  };

  #restart(): void {
    this.#isStopped = false;
    if (!this.#closed) this.#handle.start(this.#wanted, this.#onPoll);
  }
}
