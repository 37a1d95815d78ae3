import type { Timer } from '../port/host.ts';
import type { ServedSession } from '../session/served-session.ts';
import { callFailures } from './call-failures.ts';
import { callMessage, callVersion } from './call-messages.ts';
import type { CallReply, Hello } from './call-messages.ts';
import { CallScheduler } from './call-scheduler.ts';
import type { CallServerOptions } from './call-server.ts';
import { CallerClock } from './caller-clock.ts';
import type { IncomingCall } from './incoming-call.ts';
import { shortMessage } from './short-heads.ts';
import type { EncodedValue } from './values.ts';

/** Calls of one connection that wait: their inputs, and 512 bytes for each. Then its server stops reading until half of that is left. */
const maxWaitingBytes = 4 * 1_048_576;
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
  readonly #clock = new CallerClock();
  #waitingBytes = 0;
  #isCongested = false;
  #isPaused = false;
  #workingTimer: Timer | undefined;

  constructor(connection: ServedSession, options: CallServerOptions, hello: Hello) {
    this.connection = connection;
    this.options = options;
    this.hello = hello;
    this.scheduler = options.scheduler ?? new CallScheduler(options.host);
    this.isShared = (hello.version ?? 1) >= callVersion && options.scheduler !== undefined;
  }

  get isCongested(): boolean {
    return this.#isCongested;
  }

  /** On this server's clock, when a call that arrives now was sent. */
  sentAtMs(callerMs: number | undefined): number {
    const nowMs = this.options.host.nowMs();
    return callerMs === undefined ? nowMs : this.#clock.sentAtMs(callerMs, nowMs);
  }

  send(reply: CallReply, value?: EncodedValue, cookie?: Uint8Array): void {
    const short = this.isShared ? shortMessage(reply, value, cookie) : undefined;
    if (this.connection.send(short ?? callMessage(reply, value, cookie))) return;
    this.#isCongested = true;
    this.#steer();
  }

  countWaiting(bytes: number): void {
    this.#waitingBytes += bytes;
    this.#steer();
    if (bytes > 0) this.#tellWorking();
  }

  onWritable(): void {
    this.#isCongested = false;
    this.#steer();
    for (const call of this.calls.values()) call.onTaken(0);
  }

  onDown(): void {
    this.#workingTimer?.cancel();
  }

  /** Reads on only while there is room for answers and for further calls. */
  #steer(): void {
    const mostBytes = this.#isPaused ? maxWaitingBytes / 2 : maxWaitingBytes;
    const isFull = this.#isCongested || this.#waitingBytes > mostBytes;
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
        this.#abandonOverdue();
        if (this.calls.size === 0) return;
        this.send({ type: 'working' });
        this.#tellWorking();
      },
    );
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
