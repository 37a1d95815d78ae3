import { performance } from '@rserpool/runtime';
import type { PathAddress } from '../port/packet-link.ts';

const rememberedMs = 10_000;
/** The most ports in one list; for one more, the oldest is forgotten. */
const maxPorts = 1_000;

/** Identifies a peer's process by its address and UDP port. */
export function keyOf({ address, udpPort }: PathAddress): string {
  return `${address} ${udpPort}`;
}

/** A list of peers' ports that forgets each after {@link rememberedMs}. */
class RecentPorts {
  /** When each was last added, the latest one last. */
  readonly #atMs = new Map<string, number>();

  get isEmpty(): boolean {
    this.#forgetOld();
    return this.#atMs.size === 0;
  }

  has(key: string): boolean {
    return performance.now() - (this.#atMs.get(key) ?? -Infinity) < rememberedMs;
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
    for (const key of this.#atMs.keys()) {
      if (this.#atMs.size <= maxPorts && this.has(key)) return;
      this.#atMs.delete(key);
    }
  }
}

/**
 * The UDP ports of peers that have refused packets recently, and have not answered a probe since. We remember them because Linux reports only six
 * refusals to an address at once, and then one per second (`icmp_ratelimit`). A client whose server has just died has already used most of them.
 */
class Refusals {
  readonly #refused = new RecentPorts();
  /** Those of them whose lifelines have closed. */
  readonly #dead = new RecentPorts();

  get hasAny(): boolean {
    return !this.#refused.isEmpty;
  }

  isRefused(key: string): boolean {
    return this.#refused.has(key);
  }

  /** Whether the peer's lifeline shows that a process had this port until a moment ago. */
  hasJustDied(key: string): boolean {
    return this.#dead.has(key);
  }

  noteRefused(key: string): void {
    this.#refused.add(key);
  }

  noteLifelineClosed(key: string): void {
    this.#refused.add(key);
    this.#dead.add(key);
  }

  noteAnswered(key: string): void {
    this.#refused.delete(key);
    this.#dead.delete(key);
  }
}

/** All links of a process share them. */
export const refusals = new Refusals();
