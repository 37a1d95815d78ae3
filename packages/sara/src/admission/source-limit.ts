import { addressText } from '../sessions/address.ts';
import type { Address } from '../sessions/address.ts';
import type { DispatcherHost } from '../sessions/protocol.ts';

/** A source that has been quiet may use the allowance of this time at once. */
const burstMs = 10_000;
/** Sources in each of two generations. One that is quiet while so many others send starts afresh. */
const generationSize = 50_000;

/** Limits how often each source may begin something, with a token bucket that is one number (ITU-T I.371, the generic cell rate algorithm). */
export class SourceLimit {
  readonly #host: Pick<DispatcherHost, 'nowMs' | 'isExempt'>;
  readonly #perSecond: number | undefined;
  /** When the bucket of each source is full again. */
  #recent = new Map<string, number>();
  #older = new Map<string, number>();

  /** @param perSecond without it, there is no limit */
  constructor(host: Pick<DispatcherHost, 'nowMs' | 'isExempt'>, perSecond: number | undefined) {
    this.#host = host;
    this.#perSecond = perSecond;
  }

  /**
   * Counts a request or connection, unless it is one too many.
   * @param isOwnSource whether the sender has an allowance apart from the others at its address, as each registered phone behind a NAT has
   */
  admits(from: Address, isOwnSource: () => boolean = () => false): boolean {
    if (this.#perSecond === undefined || this.#host.isExempt(from.host)) return true;
    const source = isOwnSource() ? addressText(from) : subscriberOf(from.host);
    const nowMs = this.#host.nowMs();
    const fullAtMs = Math.max(nowMs, this.#recent.get(source) ?? this.#older.get(source) ?? nowMs);
    const isAdmitted = fullAtMs - nowMs < burstMs;
    this.#recent.set(source, isAdmitted ? fullAtMs + 1_000 / this.#perSecond : fullAtMs);
    if (this.#recent.size === generationSize)
      [this.#older, this.#recent] = [this.#recent, new Map<string, number>()];
    return isAdmitted;
  }
}

/** An address of IPv4, or the /64 network of IPv6, in which one machine can take any address. */
function subscriberOf(host: string): string {
  if (!host.includes(':') || host.includes('.')) return host;
  const [before = [], after = []] = host.split('::').map((half) => (half === '' ? [] : half.split(':')));
  const zeros = Array<string>(8 - before.length - after.length).fill('0');
  return [...before, ...zeros, ...after].slice(0, 4).join(':');
}
