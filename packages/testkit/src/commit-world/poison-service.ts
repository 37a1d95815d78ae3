import type { Association } from '@rserpool/pool-engine';
import { ServedCommitSession, SteadyClock } from '@rserpool/pool-engine/internal';
import type { ElementService, ServiceContext } from '@rserpool/virtual-network';
import { decode } from './chain.ts';
import { CommitService, ignoredEvents } from './commit-service.ts';

/** What a server sends leaves within this time, as at the end of a turn of its event loop. A crash before that loses it. */
const maxFlushMs = 16;

export type Failure = 'crash' | 'exception';

/** Work that continues after its request is committed, with a checkpoint after each step. */
export interface Job {
  readonly stepsLeft: number;
  readonly stepMs: number;
  /** It fails when this many steps are left, or after the first step at each server. */
  readonly failure?: { readonly kind: Failure; readonly at: number | 'each-server' };
  /** Whether the server keeps waiting for messages meanwhile. */
  readonly isBackground?: boolean;
}

/** A client's message. */
export interface Order {
  readonly workMs?: number;
  readonly failure?: Failure;
  /** The session's next state. */
  readonly state?: {
    readonly job?: Job;
    readonly crashesRestore?: boolean;
    /** Each server sends a message when it has restored the state. */
    readonly greets?: boolean;
    /** Each server adds this to the count of restores, and saves the result at once. */
    readonly restores?: { readonly count: number; readonly increment: number };
  };
}

type ServerContext = ServiceContext & { readonly steadyClock: SteadyClock };
type State = NonNullable<Order['state']>;

export function jsonBytes(value: Order | State | 'done'): Uint8Array {
  return new TextEncoder().encode(JSON.stringify(value));
}

export function poisonService(context: ServiceContext, crash: () => void): ElementService {
  const server = { ...context, steadyClock: new SteadyClock(context.host) };
  return new CommitService(
    context,
    (association, onDown) => new OrderServer(association, server, crash, onDown),
  );
}

class OrderServer {
  readonly engine: ServedCommitSession;
  readonly #context: ServiceContext;
  readonly #crash: () => void;
  readonly #flushMs: number;
  readonly #unread: Order[] = [];
  #isWorking = false;
  #unflushedCount = 0;

  constructor(association: Association, context: ServerContext, crash: () => void, onDown: () => void) {
    this.#context = context;
    this.#crash = crash;
    this.#flushMs = context.random.nextBetween(0, maxFlushMs);
    const { host, poolHandle, elementId = 0, seal, steadyClock } = context;
    this.engine = new ServedCommitSession(
      association,
      { host, poolHandle, elementId, seal, steadyClock, resumable: true },
      {
        ...ignoredEvents,
        onNewSession: () => this.#continueWith({}),
        onState: (bytes) => {
          const state = decode(bytes) as State;
          if (state.greets === true) this.engine.send({ payloadProtocolId: 0, streamId: 0, data: bytes });
          if (state.restores !== undefined) {
            const { count, increment } = state.restores;
            this.engine.checkpoint(
              jsonBytes({ ...state, restores: { count: count + increment, increment } }),
            );
          }
          if (state.crashesRestore === true) this.#fail('crash');
          else this.#continueWith(state);
        },
        onMessage: ({ data }) => {
          this.#unread.push(decode(data) as Order);
          this.#readNext();
        },
        isIdle: () => !this.#isWorking && this.#unread.length + this.#unflushedCount === 0,
        onDown,
      },
    );
  }

  drain(): void {
    this.engine.close();
  }

  #continueWith({ job }: State): void {
    this.#isWorking = job !== undefined && job.isBackground !== true;
    if (job !== undefined) this.#step(job, 0);
    this.#readNext();
  }

  #readNext(): void {
    const order = this.#isWorking ? undefined : this.#unread.shift();
    if (order === undefined) {
      this.engine.checkIdle();
      return;
    }
    const { workMs = 1, failure, state } = order;
    this.#isWorking = true;
    this.#after(workMs, () => {
      if (failure !== undefined) return this.#fail(failure);
      this.#flushLater(() => this.engine.commit(1, { state: state && jsonBytes(state) }));
      this.#continueWith(state ?? {});
    });
  }

  #step(job: Job, doneHere: number): void {
    if (job.stepsLeft === 0) {
      this.#flushLater(() =>
        this.engine.send({ payloadProtocolId: 0, streamId: 0, data: jsonBytes('done') }),
      );
      this.#continueWith({});
      return;
    }
    this.#after(job.stepMs, () => {
      const { failure, stepsLeft } = job;
      const isDue = failure?.at === 'each-server' ? doneHere > 0 : failure?.at === stepsLeft;
      if (failure !== undefined && isDue) return this.#fail(failure.kind);
      const next = { ...job, stepsLeft: stepsLeft - 1 };
      this.#flushLater(() => this.engine.checkpoint(jsonBytes(next.stepsLeft > 0 ? { job: next } : {})));
      this.#step(next, doneHere + 1);
    });
  }

  #fail(failure: Failure): void {
    this.#isWorking = true;
    if (failure === 'crash') this.#crash();
    else this.#flushLater(() => this.engine.fail());
  }

  #flushLater(send: () => void): void {
    this.#unflushedCount++;
    this.#after(this.#flushMs, () => {
      this.#unflushedCount--;
      send();
      this.engine.checkIdle();
    });
  }

  #after(delayMs: number, act: () => void): void {
    this.#context.host.setTimer(delayMs, () => this.engine.hasEnded || act());
  }
}
