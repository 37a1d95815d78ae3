import type { VirtualProcess } from '../virtual-processes.ts';
import { privateText } from './books.ts';
import type { Books } from './books.ts';
import { Leftovers } from './leftovers.ts';
import type { Store, StoreEntry } from './library.ts';

/** Longer than a lease. */
const maxDelayMs = 7_000;
const queueTimeoutMs = 5_000;

/** The names of sessions that get only one call, so that two open operations of a kind are a repeat. */
export const soloPrefix = 'solo-';

const failures = [
  'fails',
  'fails after it',
  'fails before it', // and takes effect later
] as const;
const faults = [
  ...failures,
  'is silent',
  'is silent after it',
  'arrives late',
  'answers late',
  'is sent twice', // so a write reports that it has lost to itself
] as const;

export class StoreError extends Error {}

/** A driver's connections to the store, and its queue for them. */
class Connections {
  readonly #process: VirtualProcess;
  readonly #waiting = new Set<() => void>();
  #inUse = 0;

  constructor(process: VirtualProcess) {
    this.#process = process;
  }

  take(limit: number, onTaken: () => void, onTimeout: () => void): void {
    if (this.#inUse < limit) {
      this.#inUse++;
      return onTaken();
    }
    const timer = this.#process.setTimer(queueTimeoutMs, () => {
      this.#waiting.delete(goOn);
      onTimeout();
    });
    const goOn = (): void => {
      timer.cancel();
      this.#waiting.delete(goOn);
      onTaken();
    };
    this.#waiting.add(goOn);
  }

  release(): void {
    const [next] = this.#waiting;
    if (next === undefined) this.#inUse--;
    else next();
  }
}

/** A database that never loses a write. Anything else can happen to an operation. */
export class FaultyStore {
  readonly entries = new Map<string, StoreEntry & { readonly isUnfinished: boolean }>();
  readonly leftovers: Leftovers;
  /** In an outage, each operation reports a failure. In a stall, it waits, as for a locked table. */
  readonly untilMs = { outage: 0, stall: 0 };
  /** For each process. An operation takes `latencyMs` on average. */
  capacity: { readonly connections: number; readonly latencyMs: number };
  /** Also those of writes that are refused. */
  sentBytes = 0;
  /** The most that one process has had. */
  maxOpenOperations = 0;
  /** Is called for each write that takes effect. */
  onWritten: ((process: string, name: string) => void) | undefined;
  readonly #books: Books;
  readonly #faultShare: number;
  readonly #hasDelete: boolean;

  constructor(books: Books) {
    const { draw } = (this.#books = books);
    this.leftovers = new Leftovers(books, this.entries);
    this.#faultShare = draw.oneOf(0, 0.01, 0.04, 0.12);
    this.#hasDelete = draw.chance(0.6);
    this.capacity = { connections: draw.oneOf(3, 10, Infinity), latencyMs: draw.oneOf(1, 3, 20) };
  }

  /** @param servesStrangers the process has no other callers */
  connect(process: VirtualProcess, servesStrangers: boolean): Store {
    const books = this.#books;
    const connections = new Connections(process);
    const open: string[] = [];
    const operate = async <Result>(kind: string, name: string, apply: () => Result): Promise<Result> => {
      // An operation that the faults have silenced does not count against the calls after them.
      const what = `${kind} of ${name}${books.phase === 'calm' ? '' : ' during faults'}`;
      if (name.includes(`/${soloPrefix}`) && open.includes(what))
        books.violation(
          'open-operations-are-not-repeated',
          undefined,
          `${process.address} repeats a ${what}`,
        );
      books.count(`${kind}s`);
      this.maxOpenOperations = Math.max(this.maxOpenOperations, open.push(what));
      try {
        return await this.#operate(process, connections, what, apply);
      } finally {
        open.splice(open.indexOf(what), 1);
      }
    };
    process.onDeath(() => this.leftovers.onMishap(process.address));
    return {
      get: (name) => operate('read', name, () => this.entries.get(name)),
      set: (name, entry, expectedTag, { isUnfinished } = { isUnfinished: false }) => {
        if (servesStrangers)
          books.violation('strangers-cause-no-write', undefined, `${process.address} writes`);
        this.#checkSealed(name.startsWith('#') ? `${name} ${entry.value}` : entry.value);
        this.sentBytes += entry.value.length;
        return operate('write', name, () => {
          if ((this.entries.get(name)?.tag ?? '') !== expectedTag) return books.count('refused writes') < 0;
          if (name.startsWith('#')) books.count(`writes of ${name.split('/')[0]}`);
          books.trace?.(
            `${process.address} writes ${name} ${entry.value.replace(/[\w+/=]{40,}/g, '…').replace(/"ended":.*(?={"id)/, '')}`,
          );
          this.leftovers.watch(process.address, name, () =>
            this.entries.set(name, { ...entry, isUnfinished }),
          );
          this.onWritten?.(process.address, name);
          return true;
        });
      },
      listUnfinished: (prefix) => operate('listing', prefix, () => this.listUnfinished(prefix)),
      ...(this.#hasDelete && {
        delete: (name: string) =>
          operate('removal', name, () => {
            books.trace?.(`${process.address} removes ${name}`);
            this.leftovers.watch(process.address, name, () => this.entries.delete(name));
          }),
      }),
    };
  }

  listUnfinished(prefix: string): string[] {
    const listed = this.entries
      .entries()
      .filter(([name, entry]) => entry.isUnfinished && name.startsWith(prefix));
    return listed.map(([name]) => name).toArray();
  }

  #checkSealed(text: string): void {
    const blobs = text.match(/[\w+/-]{12,}/g) ?? [];
    if (text.includes(privateText) || blobs.some((blob) => Buffer.from(blob, 'base64').includes(privateText)))
      this.#books.violation('the-store-sees-nothing', undefined, `it gets ${text}`);
  }

  #operate<Result>(
    process: VirtualProcess,
    connections: Connections,
    what: string,
    apply: () => Result,
  ): Promise<Result> {
    const books = this.#books;
    const { draw, world } = books;
    const { promise, resolve, reject } = Promise.withResolvers<Result>();
    const delayMs = (isLate: boolean): number =>
      isLate ? draw.small(1, maxDelayMs, 4) : draw.between(0, this.capacity.latencyMs);
    const answer = (isLate: boolean, settle?: () => void): void =>
      void process.setTimer(delayMs(isLate), () => {
        connections.release();
        settle?.();
      });
    const onFault = (fault: string): void => {
      books.count('store faults');
      books.trace?.(`a ${what} by ${process.address} ${fault}`);
      this.leftovers.onMishap(process.address);
    };
    const fail = (): void => reject(new StoreError('connection reset'));
    const send = (): void => {
      const isDown = books.nowMs < this.untilMs.outage;
      const fault = draw.pick(isDown ? failures : books.strikes(this.#faultShare) ? faults : []);
      const stallMs = Math.max(0, this.untilMs.stall - books.nowMs);
      if (fault !== undefined || stallMs > 0) onFault(fault ?? 'stalls');
      if (fault === 'is silent') return answer(false);
      if (fault === 'fails' || fault === 'fails before it') answer(false, fail);
      if (fault === 'fails') return;
      world.setTimer(stallMs + delayMs(fault === 'arrives late' || fault === 'fails before it'), () => {
        if (fault === 'is sent twice') apply();
        const result = apply();
        if (fault === 'fails after it') answer(false, fail);
        else if (fault === 'is silent after it') answer(false);
        else if (fault !== 'fails before it') answer(fault === 'answers late', () => resolve(result));
      });
    };
    connections.take(this.capacity.connections, send, () => {
      onFault('gets no connection');
      fail();
    });
    return promise;
  }
}
