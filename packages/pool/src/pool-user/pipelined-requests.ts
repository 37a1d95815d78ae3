import type { Host, Message } from '@rserpool/pool-engine';
import type { Withdraw } from '@rserpool/pool-engine/internal';
import { ErrorCode, RSerPoolError } from '../rserpool-error.ts';
import { waitFor } from '../waiting.ts';
import type { Deferred, Wait } from '../waiting.ts';

interface PendingRequest {
  readonly sentAtMs: number;
  readonly wait: Wait;
  readonly reply: Deferred<Message>;
  readonly withdraw: Withdraw;
}

/**
 * Waits for the requests of a session with commits. One that fails is withdrawn in the same step, so that no commit can come in between.
 *
 * A withdrawal can cause a failover, which restarts the work on all other requests. In a steady flow, the next request would then expire before
 * its work is done, and so would every later one. So two timeouts in a row shed load: all requests that have used half of their time fail.
 */
export class PipelinedRequests {
  readonly #host: Host;
  readonly #pending = new Set<PendingRequest>();
  #timeoutsInARow = 0;

  constructor(host: Host) {
    this.#host = host;
  }

  async wait(reply: Deferred<Message>, withdraw: Withdraw, wait: Wait): Promise<Message> {
    const request = { sentAtMs: this.#host.nowMs(), wait, reply, withdraw };
    this.#pending.add(request);
    const onGivenUp = (error: RSerPoolError): void => {
      if (!this.#pending.delete(request)) return;
      const isTimeout = error.code === ErrorCode.timeout;
      withdraw(isTimeout ? 'timeout' : undefined);
      if (isTimeout && ++this.#timeoutsInARow === 2) this.#shedLoad(error);
    };
    try {
      const message = await waitFor(this.#host, reply.promise, { ...wait, onGivenUp });
      this.#timeoutsInARow = 0;
      return message;
    } finally {
      this.#pending.delete(request);
    }
  }

  #shedLoad(cause: RSerPoolError): void {
    this.#timeoutsInARow = 0;
    const nowMs = this.#host.nowMs();
    const text = `the request was given up after half or more of its 'timeoutMs', because two others have timed out in a row; see this error's cause`;
    for (const request of this.#pending) {
      if (halfTimeAtMs(request) > nowMs) continue;
      this.#pending.delete(request);
      request.withdraw('timeout');
      request.reply.reject(new RSerPoolError(ErrorCode.timeout, text, { cause }));
    }
  }
}

/** When half of a request's timeout is over. */
function halfTimeAtMs({ sentAtMs, wait }: PendingRequest): number {
  return Math.max(sentAtMs, wait.progressAtMs?.() ?? -Infinity) + wait.timeoutMs / 2;
}
