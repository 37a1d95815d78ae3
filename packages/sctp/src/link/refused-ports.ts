import { performance } from './real-time.ts';

const rememberedMs = 10_000;
/** Ports of peers that refuse packets and are remembered for some seconds; for one more, the oldest is forgotten. */
const maxRefusedPorts = 1_000;

/**
 * UDP ports of peers that have refused packets recently and have not answered since. We remember them because Linux reports only six refusals to an
 * address at once, and then one per second (`icmp_ratelimit`). A client whose server has just died has already used most of them.
 */
export class RefusedPorts {
  /** The time of the last refusal, the latest one last. */
  readonly #atMs = new Map<string, number>();

  get isEmpty(): boolean {
    this.#forgetOld();
    return this.#atMs.size === 0;
  }

  has(key: string): boolean {
    this.#forgetOld();
    return this.#atMs.has(key);
  }

  add(key: string): void {
    this.#atMs.delete(key);
    this.#atMs.set(key, performance.now());
    this.#forgetOld();
  }

  delete(key: string): void {
    this.#atMs.delete(key);
  }

  #forgetOld(): void {
    for (const [key, atMs] of this.#atMs) {
      if (this.#atMs.size <= maxRefusedPorts && performance.now() - atMs < rememberedMs) return;
      this.#atMs.delete(key);
    }
  }
}
