import type { ServedSession, Timer } from '@rserpool/pool-engine';
import { BusyMap } from '@rserpool/pool-engine/internal';
import { sendBulk, travelsAsBulk } from '../bulk-messages.ts';
import { callFailures } from '../call-failures.ts';
import type { CallFailure } from '../call-failures.ts';
import { callMessage, sealMethod } from '../call-messages.ts';
import type { CallHead, CallReply, CancelRequest, Hello, Received } from '../call-messages.ts';
import { isHolderMethod } from '../named/named-protocol.ts';
import { shortMessage } from '../short-heads.ts';
import { ChunkBuffers } from '../chunk-buffers.ts';
import type { EncodedValue } from '../values.ts';
import type { CallScheduler, ScheduledCall } from './call-scheduler.ts';
import { CallerClock } from './caller-clock.ts';
import type { Journal } from './journal.ts';
import type { CallMeter, CallServerOptions } from './server-options.ts';

/** Calls of one connection that wait: their inputs, and 512 bytes for each. Then its server stops reading until half of that is left. */
const maxWaitingBytes = 4 * 1_048_576;
/** The same while a call waits for parts of an upload or for an `ack`: those come behind these calls, which may be waiting for it to end. */
const maxWaitingBytesBesideReaders = 32 * 1_048_576;
/** Answers that wait for room. A connection above the first limit is aborted if all of a server together are above the second. */
const maxBacklogBytes = { ofLink: 16 * 1_048_576, ofServer: 1_024 * 1_048_576 };
const backlogBytesOfServer = new WeakMap<CallScheduler, number>();
/** A caller that wants signs of life more often gets them this often. */
const shortestWorkingMs = 100;
/** How long a handler may go on after its call was cancelled, if other calls wait for it, and if none does. */
export const graceMs = { blocking: 5_000, alone: 30_000 };

/** A call as its connection sees it. */
export interface LinkedCall extends ScheduledCall {
  readonly head: CallHead;
  readonly phase: string;
  readonly remainingMs: number;
  /** Infinity unless it was cancelled. */
  readonly cancelledAtMs: number;
  /** Calls of its session are waiting. */
  readonly blocksOthers: boolean;
  readonly journal: Journal | undefined;
  onTake(taken: number): void;
  onCredit(taken: number): void;
  onAck(): void;
  onPart(part: Received<unknown>, done: boolean): void;
  cancel(request: CancelRequest): void;
  abandon(failure?: CallFailure, hasMoved?: boolean): void;
}

/** A server's connection to a client that has said hello: flow control and signs of life. */
export class ClientLink {
  readonly connection: ServedSession;
  readonly options: CallServerOptions;
  /** Only these members are kept, since a peer can add others of any size. */
  readonly hello: Pick<Hello, 'session' | 'workingMs' | 'joins' | 'needsState'>;
  /** Gets back the large items that have been sent. */
  readonly #itemBuffers = new ChunkBuffers();
  /** Set by the first call. */
  #clock: CallerClock | undefined;
  /** Those without an answer, by their number. */
  readonly #calls = new BusyMap<number, LinkedCall>();
  /** Calls whose turn came while there was no room for an answer. */
  readonly #deferred = new Set<LinkedCall>();
  /** Numbers of calls that have asked for parts or for an `ack`. One that is over stays until the next sign of life is due. */
  readonly #readers = new Set<number>();
  #backlogBytes = 0;
  #waitingBytes = 0;
  /** A call has stopped waiting since the last sign of life was due. */
  #hasMoved = false;
  #isCongested = false;
  #isPaused = false;
  #workingTimer: Timer | undefined;

  constructor(connection: ServedSession, options: CallServerOptions, hello: Hello) {
    this.connection = connection;
    this.options = options;
    const { session, workingMs, joins, needsState } = hello;
    this.hello = { session, workingMs, joins: joins === true, needsState: needsState === true };
    connection.keepBacklog(); // calls that run cannot be stopped from answering
    connection.setIdleCheck(() => this.#calls.size === 0);
  }

  get isCongested(): boolean {
    return this.#isCongested;
  }

  callOf(id: number): LinkedCall | undefined {
    return this.#calls.get(id);
  }

  /** @param callerMs the client's clock in a message that has been read now */
  sentAtMs(callerMs: number | undefined, nowMs: number): number {
    this.#clock ??= new CallerClock(this.options.scheduler.stalls);
    return callerMs === undefined ? nowMs : this.#clock.sentAtMs(callerMs, nowMs);
  }

  /** Encodes an item of a stream, which must be sent at most once, and must not be kept: its memory may be used again. */
  encodeItem(value: unknown): EncodedValue {
    return this.#itemBuffers.encode(value, 'item');
  }

  send(reply: CallReply, value?: EncodedValue, cookie?: Uint8Array): void {
    if (
      reply.type === 'pull' ||
      reply.type === 'journal' ||
      (reply.type === 'progress' && reply.commit !== undefined)
    ) {
      this.#readers.add(reply.id);
      this.#steer();
    }
    const hasRoom = travelsAsBulk(reply, value)
      ? sendBulk(this.connection, reply, value, cookie, this.#itemBuffers.release)
      : this.connection.send(shortMessage(reply, value, cookie) ?? callMessage(reply, value, cookie));
    if (hasRoom) return;
    this.#isCongested = true;
    this.#countBacklog();
    this.#steer();
  }

  /** @returns true if a call must not start, because its answer would only pile up. It is scheduled again when there is room. */
  defer(call: LinkedCall): boolean {
    if (this.#isCongested) this.#deferred.add(call);
    return this.#isCongested;
  }

  /** The call waits, and takes so much memory until {@link onWaited}. */
  addCall(call: LinkedCall, sizeBytes: number): void {
    this.#calls.set(call.head.id, call);
    this.#waitingBytes += sizeBytes;
    this.#steer();
    this.#tellWorking();
  }

  onWaited(sizeBytes: number, forMs: number): void {
    this.#clock?.onHeldUp(forMs); // a full connection is not read
    this.#waitingBytes -= sizeBytes;
    this.#steer();
    this.#hasMoved = true;
  }

  /** Saving a session, and probing a server, are no calls of the application. */
  meterOf(method: string): CallMeter | undefined {
    return method === sealMethod || isHolderMethod(method) ? undefined : this.options.meter;
  }

  removeCall(call: LinkedCall): void {
    this.#calls.delete(call.head.id);
  }

  /** They go before the calls that run, or they would get their room. */
  abandonWaiting(): void {
    for (const call of this.#calls.values()) if (call.phase === 'waiting') call.abandon();
  }

  onWritable(): void {
    this.#isCongested = false;
    this.#countBacklog();
    this.#steer();
    for (const call of [...this.#deferred]) {
      this.#deferred.delete(call);
      if (call.phase === 'waiting') this.options.scheduler.add(call);
    }
    // Streams would fill the connection again before the messages that have waited are read.
    this.options.host.setTimer(0, () => {
      for (const call of this.#calls.values()) call.onCredit(0);
    });
  }

  onDown(): void {
    this.#workingTimer?.cancel();
    this.#clock?.stop();
    this.#countBacklog();
  }

  get #hasTooManyCalls(): boolean {
    const mostBytes = this.#readers.size > 0 ? maxWaitingBytesBesideReaders : maxWaitingBytes;
    return this.#waitingBytes > (this.#isPaused ? mostBytes / 2 : mostBytes);
  }

  #countBacklog(): void {
    const { backlogBytes, remote } = this.connection;
    const allBytes =
      (backlogBytesOfServer.get(this.options.scheduler) ?? 0) + backlogBytes - this.#backlogBytes;
    backlogBytesOfServer.set(this.options.scheduler, allBytes);
    this.#backlogBytes = backlogBytes;
    if (backlogBytes <= maxBacklogBytes.ofLink || allBytes <= maxBacklogBytes.ofServer) return;
    this.options.host.log('warn', 'association aborted: too many answers wait', {
      peer: remote,
      backlogBytes,
    });
    this.connection.abort();
  }

  /** Reads on only while there is room for answers and for further calls. */
  #steer(): void {
    const isFull = this.#isCongested || this.#hasTooManyCalls;
    if (isFull === this.#isPaused) return;
    this.#isPaused = isFull;
    if (isFull) this.connection.pause();
    else this.connection.resume();
  }

  /** A handler may take longer than the caller waits for a server that hangs. */
  #tellWorking(): void {
    if (this.#workingTimer !== undefined) return;
    this.#workingTimer = this.options.host.setTimer(Math.max(shortestWorkingMs, this.hello.workingMs), () => {
      this.#workingTimer = undefined;
      this.#abandonOverdue();
      for (const id of this.#readers) if (!this.#calls.has(id)) this.#readers.delete(id);
      if (!this.#hasMoved && this.#hasTooManyCalls) this.#shedBlocking();
      this.#hasMoved = false;
      if (this.#calls.size === 0) return;
      if (this.connection.backlogBytes === 0) this.send({ type: 'working' });
      this.#tellWorking();
    });
    this.#workingTimer.unref?.(); // the link inside a `handler` is never closed
  }

  /** Calls that wait keep parts and cancellations from being read, and those may be what the running calls need to end. */
  #shedBlocking(): void {
    for (const call of [...this.#calls.values()].reverse()) {
      const isInTheWay = this.#readers.size > 0 && !this.#isCongested && this.#hasTooManyCalls;
      if (call.phase === 'waiting' && (call.remainingMs <= 0 || isInTheWay)) call.shed();
    }
  }

  #abandonOverdue(): void {
    const nowMs = this.options.host.nowMs();
    for (const call of this.#calls.values()) {
      if (nowMs - call.cancelledAtMs < (call.blocksOthers ? graceMs.blocking : graceMs.alone)) continue;
      const text =
        "The handler kept running after 'call.signal' fired, so its state changes are discarded. Pass 'call.signal' to whatever it awaits.";
      this.options.host.log('warn', 'handler abandoned', { text, method: call.method });
      call.abandon({ code: callFailures.withdrawn, message: text, done: 'perhaps' });
    }
  }
}
