import type { Timer } from '../port/host.ts';
import type { ServedSession } from '../session/served-session.ts';
import { callFailures } from './call-failures.ts';
import { callMessage, callVersion } from './call-messages.ts';
import type { CallReply, Hello } from './call-messages.ts';
import { CallScheduler } from './call-scheduler.ts';
import type { CallServerOptions } from './call-server.ts';
import type { IncomingCall } from './incoming-call.ts';
import { shortMessage } from './short-heads.ts';
import type { EncodedValue } from './values.ts';

/** Calls of one connection that wait: their inputs, and 512 bytes for each. Then its server stops reading until half of that is left. */
const maxWaitingBytes = 4 * 1_048_576;
/** The same while an upload is under way: its parts come behind these calls, which may be waiting for it to end. */
const maxWaitingBytesBesideUpload = 32 * 1_048_576;
/** Answers that wait for room. A connection above the first limit is aborted if all of a server together are above the second. */
const maxBacklogBytes = { ofLink: 16 * 1_048_576, ofServer: 1_024 * 1_048_576 };
const backlogBytesOfServer = new WeakMap<CallScheduler, number>();
/** A caller that wants signs of life more often gets them this often. */
const shortestWorkingMs = 100;
/** How long a handler may go on after its call was withdrawn, if other calls wait for it, and if none does. */
const graceMs = { blocking: 5_000, alone: 30_000 };

/** A server's connection to a client that has said hello: flow control and signs of life. */
export class ClientLink {
  readonly connection: ServedSession;
  readonly options: CallServerOptions;
  readonly hello: Hello;
  readonly scheduler: CallScheduler;
  /** It speaks version 2, and has any number of sessions. */
  readonly isShared: boolean;
  /** Those without an answer, by their number. */
  readonly calls = new Map<number, IncomingCall>();
  /** Calls whose turn came while there was no room for an answer. */
  readonly #deferred = new Set<IncomingCall>();
  /** Numbers of calls that have asked for parts. One that is over stays until the next sign of life is due. */
  readonly #uploads = new Set<number>();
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
    this.hello = hello;
    this.scheduler = options.scheduler ?? new CallScheduler(options.host);
    this.isShared = (hello.version ?? 1) >= callVersion && options.scheduler !== undefined;
    connection.keepBacklog(); // calls that run cannot be stopped from answering
  }

  get isCongested(): boolean {
    return this.#isCongested;
  }

  send(reply: CallReply, value?: EncodedValue, cookie?: Uint8Array): void {
    const short = this.isShared ? shortMessage(reply, value, cookie) : undefined;
    if (reply.type === 'pull') {
      this.#uploads.add(reply.id);
      this.#steer();
    }
    if (this.connection.send(short ?? callMessage(reply, value, cookie))) return;
    this.#isCongested = true;
    this.#countBacklog();
    this.#steer();
  }

  /** @returns true if a call must not start, because its answer would only pile up. It is scheduled again when there is room. */
  defer(call: IncomingCall): boolean {
    if (this.#isCongested) this.#deferred.add(call);
    return this.#isCongested;
  }

  countWaiting(bytes: number): void {
    this.#waitingBytes += bytes;
    this.#steer();
    if (bytes > 0) this.#tellWorking();
    else this.#hasMoved = true;
  }

  onWritable(): void {
    this.#isCongested = false;
    this.#countBacklog();
    this.#steer();
    for (const call of [...this.#deferred]) {
      this.#deferred.delete(call);
      if (call.phase === 'waiting') this.scheduler.add(call);
    }
    // Streams would fill the connection again before the messages that have waited are read.
    this.options.host.setTimer(0, () => {
      for (const call of this.calls.values()) call.onTaken(0);
    });
  }

  onDown(): void {
    this.#workingTimer?.cancel();
    this.#countBacklog();
  }

  get #hasTooManyCalls(): boolean {
    const mostBytes = this.#uploads.size > 0 ? maxWaitingBytesBesideUpload : maxWaitingBytes;
    return this.#waitingBytes > (this.#isPaused ? mostBytes / 2 : mostBytes);
  }

  #countBacklog(): void {
    const { backlogBytes, remote } = this.connection;
    const allBytes = (backlogBytesOfServer.get(this.scheduler) ?? 0) + backlogBytes - this.#backlogBytes;
    backlogBytesOfServer.set(this.scheduler, allBytes);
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
    this.#workingTimer ??= this.options.host.setTimer(
      Math.max(shortestWorkingMs, this.hello.workingMs),
      () => {
        this.#workingTimer = undefined;
        if (this.options.service.waitsForHandlers !== true) this.#abandonOverdue();
        for (const id of this.#uploads) if (!this.calls.has(id)) this.#uploads.delete(id);
        if (!this.#hasMoved && this.#hasTooManyCalls) this.#shedBlocking();
        this.#hasMoved = false;
        if (this.calls.size === 0) return;
        if (this.connection.backlogBytes === 0) this.send({ type: 'working' });
        this.#tellWorking();
      },
    );
  }

  /** Calls that wait keep parts and cancellations from being read, and those may be what the running calls need to end. */
  #shedBlocking(): void {
    for (const call of [...this.calls.values()].reverse()) {
      const isInTheWay = this.#uploads.size > 0 && !this.#isCongested && this.#hasTooManyCalls;
      if (call.phase === 'waiting' && (call.leftMs <= 0 || isInTheWay)) call.shed();
    }
  }

  #abandonOverdue(): void {
    const nowMs = this.options.host.nowMs();
    for (const call of this.calls.values()) {
      if (nowMs - call.withdrawnAtMs < (call.session.hasWaiting ? graceMs.blocking : graceMs.alone)) continue;
      const text = "it has not ended after 'call.signal' fired; its changes of the state are dropped";
      this.options.host.log('warn', 'handler abandoned', { text, method: call.method });
      call.abandon({ code: callFailures.withdrawn, message: text, done: 'perhaps' });
    }
  }
}
