import type { Host, Timer } from '@rserpool/pool';
import type { Job, JobMessageType } from './job.ts';

/** How a user watches its element. */
export interface JobTimeouts {
  /** Until the element has accepted the job. */
  readonly requestTimeoutMs: number;
  /** From an answer to the next keep-alive; Infinity for none. */
  readonly keepAliveMs: number;
  readonly keepAliveTimeoutMs: number;
}

/** The session with the pool, and who waits for the job. */
export interface PoolLink {
  send(type: JobMessageType, job: Job): void;
  failover(options: { readonly unreachable: boolean }): void;
  /** By the first element, and by each one after a failover. */
  onAccepted(): void;
  onCompleted(): void;
}

/** Without a pause after a rejection, a full pool would be asked again and again. */
export function rejectionPauseMs(host: Host): number {
  return (200 * host.randomUint32()) / 2 ** 32;
}

/** The user's side of a CalcApp session, without I/O. */
export class RequestedJob {
  readonly #host: Host;
  readonly #job: Job;
  readonly #timeouts: JobTimeouts;
  readonly #pool: PoolLink;
  #timer: Timer | undefined;

  constructor(host: Host, job: Job, timeouts: JobTimeouts, pool: PoolLink) {
    this.#host = host;
    this.#job = job;
    this.#timeouts = timeouts;
    this.#pool = pool;
  }

  /** The session has an element. RSPLIB's would run the job twice if a request followed the cookie. */
  onConnected({ cookieEchoed }: { readonly cookieEchoed: boolean }): void {
    if (!cookieEchoed) this.#pool.send('request', this.#job);
    this.#expectWithin(this.#timeouts.requestTimeoutMs);
  }

  onDisconnected(): void {
    this.#timer?.cancel();
  }

  onMessage(type: JobMessageType, { jobId }: Job): void {
    // An element that could not read the cookie does not know which job it aborts.
    if (jobId !== this.#job.jobId && type !== 'abort') return;
    switch (type) {
      case 'accept':
        this.#pool.onAccepted();
        this.#keepAlive();
        break;
      case 'keep-alive-ack':
        this.#keepAlive();
        break;
      case 'keep-alive':
        this.#pool.send('keep-alive-ack', this.#job);
        break;
      case 'reject':
        this.#after(rejectionPauseMs(this.#host), () => this.#pool.failover({ unreachable: false }));
        break;
      case 'abort':
        this.#after(rejectionPauseMs(this.#host), () => this.onConnected({ cookieEchoed: false }));
        break;
      case 'complete':
        this.#timer?.cancel();
        this.#pool.onCompleted();
        break;
      case 'request':
        break;
    }
  }

  #keepAlive(): void {
    this.#after(this.#timeouts.keepAliveMs, () => {
      this.#pool.send('keep-alive', this.#job);
      this.#expectWithin(this.#timeouts.keepAliveTimeoutMs);
    });
  }

  #expectWithin(timeoutMs: number): void {
    this.#after(timeoutMs, () => this.#pool.failover({ unreachable: true }));
  }

  #after(delayMs: number, act: () => void): void {
    this.#timer?.cancel();
    this.#timer = delayMs < Infinity ? this.#host.setTimer(delayMs, act) : undefined;
  }
}
