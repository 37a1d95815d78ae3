import { cpuMs } from '../measures.ts';

/** Where a peer of the load is. */
export interface LoadAddress {
  /** Default: 127.0.0.1. */
  readonly addresses?: readonly [string];
  readonly port: number;
  readonly udpPort: number;
}

/** What one side used for its part of the messages. */
export interface Usage {
  /** Sender: until everything was acknowledged. Receiver: from the first message to the last. */
  readonly elapsedMs: number;
  /** Of the whole process, all threads. */
  readonly cpuMs: number;
}

/** One end of the load in a process of its own: what each transport of the comparison provides. */
export interface LoadPeer {
  listen(): Promise<LoadAddress>;
  connect(to: LoadAddress): Promise<void>;
  /** Resolves when the other side has received or acknowledged all of them. */
  send(count: number, messageBytes: number): Promise<void>;
  /** Tells the message count so far by calling back whenever messages have come. */
  onMessages(callback: (count: number) => void): void;
}

/** One that also opens many associations, each from a port of its own. */
export interface ManyPeer extends LoadPeer {
  /** Resolves when all are up. */
  openMany(to: LoadAddress, count: number): Promise<void>;
}

/** Handshakes at a time; more overflow the receive buffer of the peer's UDP socket. usrsctp-peer.c does the same. */
export const maxOpening = 64;

/** Opens `count` associations, {@link maxOpening} at a time. */
export async function openAll(count: number, open: () => Promise<unknown>): Promise<void> {
  let left = count;
  const openNext = async (): Promise<void> => {
    while (left > 0) {
      left -= 1;
      await open();
    }
  };
  await Promise.all(Array.from({ length: maxOpening }, openNext));
}

/** Messages that have come, and what they cost, from the first to the last that is waited for. */
export class MessageCount {
  #count = 0;
  #startMs = 0;
  #cpuStartMs = 0;
  #wanted = Infinity;
  #reached: (usage: Usage) => void = () => undefined;

  add(count: number): void {
    if (this.#count === 0) {
      this.#startMs = performance.now();
      this.#cpuStartMs = cpuMs();
    }
    this.#count += count;
    if (this.#count >= this.#wanted) this.#finish();
  }

  /** Resolves when `count` messages have arrived, and then starts counting again. */
  reach(count: number): Promise<Usage> {
    return new Promise((resolve) => {
      this.#wanted = count;
      this.#reached = resolve;
      if (this.#count >= count) this.#finish();
    });
  }

  #finish(): void {
    this.#count = 0;
    this.#wanted = Infinity;
    this.#reached({ elapsedMs: performance.now() - this.#startMs, cpuMs: cpuMs() - this.#cpuStartMs });
  }
}
