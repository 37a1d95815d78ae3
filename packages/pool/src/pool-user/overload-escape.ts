import { withJitterMs } from '@rserpool/pool-engine';
import type { ElementSelector, Host } from '@rserpool/pool-engine';
import type { PoolHandle } from '@rserpool/wire';

/** How long refusals last before the session looks for another server. It doubles each time, since all servers may be overloaded. */
const patienceMs = { min: 10_000, max: 80_000 };
/** After this time without a refusal, an overload is over. */
const calmMs = 60_000;

export interface Pool {
  readonly host: Host;
  readonly poolHandle: PoolHandle;
  readonly selector: ElementSelector;
}

interface EscapingSession {
  /** Whether the session could leave without repeating or losing a message. */
  isIdle(): boolean;
  failover(): void;
}

/** Decides when a session leaves a server that keeps refusing its requests. Otherwise a server that joins the pool would relieve nobody. */
export class OverloadEscape {
  readonly #pool: Pool;
  readonly #session: EscapingSession;
  #refusedAtMs = -Infinity;
  #patienceMs = patienceMs.min;
  #lookAtMs = Infinity;
  #hasOtherServer = false;

  constructor(pool: Pool, session: EscapingSession) {
    this.#pool = pool;
    this.#session = session;
  }

  /** The server has refused a request. */
  onRefusal(): void {
    const { host, poolHandle, selector } = this.#pool;
    const nowMs = host.nowMs();
    if (nowMs - this.#refusedAtMs > calmMs) this.#stay(patienceMs.min, nowMs);
    this.#refusedAtMs = nowMs;
    this.#leaveIfPossible();
    if (nowMs < this.#lookAtMs) return;
    this.#stay(Math.min(2 * this.#patienceMs, patienceMs.max), nowMs);
    selector.listAll?.(poolHandle, (elements) => {
      this.#hasOtherServer = elements.length > 1;
      this.#leaveIfPossible();
    });
  }

  #leaveIfPossible(): void {
    if (!this.#hasOtherServer || !this.#session.isIdle()) return;
    this.#hasOtherServer = false;
    this.#session.failover();
  }

  #stay(forMs: number, nowMs: number): void {
    this.#patienceMs = forMs;
    this.#lookAtMs = nowMs + withJitterMs(forMs, this.#pool.host);
    this.#hasOtherServer = false;
  }
}
