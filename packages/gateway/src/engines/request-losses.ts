import { defaultMaxDeliveryAttempts, PoisonRule } from '@rserpool/pool-engine/internal';
import type { Server } from './server.ts';

/** RFC 9110 section 9.2.1. */
export const safeMethods = ['GET', 'HEAD', 'OPTIONS', 'TRACE'];
/** RFC 9110 section 9.2.2. */
export const idempotentMethods = [...safeMethods, 'PUT', 'DELETE'];

/**
 * Decides whether the HTTP proxy may send a request again. The proxy cannot pause, so it stops at the second server that has failed
 * while it had the request.
 *
 * A kept-alive connection that ends without a response may have been stale, or the request may have crashed the server. To find out, the
 * request goes to the same server again, on a new connection. Only if that server is gone does the first attempt count as a loss.
 */
export class RequestLosses {
  readonly #rule = PoisonRule.withoutPauses();
  #failures = 0;
  #doubted: Server | undefined;

  /** The addresses of the lost servers. */
  get servers(): readonly string[] {
    return this.#rule.serverNames;
  }

  /** The server that the next attempt has to try first. */
  get doubted(): Server | undefined {
    return this.#doubted;
  }

  get hasGivenUp(): boolean {
    return this.#rule.isExhausted;
  }

  /** Failures that are no losses have a bound too. */
  get mayRepeat(): boolean {
    return !this.hasGivenUp && this.#failures < defaultMaxDeliveryAttempts;
  }

  /** A server has ended a new connection, broken off its response, or timed out. */
  onLoss({ address }: Server): void {
    this.#failures++;
    this.#rule.onLoss({ serverName: address });
  }

  /** A kept-alive connection has ended without a response. Repeats use new connections, so this can only be the first failure. */
  onDoubt(server: Server): void {
    this.#failures++;
    this.#doubted = server;
  }

  /** The attempt has reached no server, or one that was draining. */
  onHarmlessFailure(): void {
    this.#failures++;
  }

  /** The next attempt has a connection to this server. */
  onPlaced({ address }: Server): void {
    const doubted = this.#doubted;
    this.#doubted = undefined;
    if (doubted !== undefined && doubted.address !== address)
      this.#rule.onLoss({ serverName: doubted.address });
  }
}
