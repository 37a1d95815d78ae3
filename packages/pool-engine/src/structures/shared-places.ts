import type { IpAddress } from '@rserpool/wire';

/** Places that one address may hold for each free one: associations, elements, sessions or bytes of unfinished messages. */
const heldForEachFree = 10;

/**
 * A limited number of places that no single address can use up. An address gets another place while it holds less than
 * ten times as many as are free. So a single address can get ten elevenths, two addresses can get ten 21sts each, and
 * up to ten places are given out completely. Nobody notices this while most places are free.
 */
export class SharedPlaces {
  readonly #limit: number;
  readonly #what: string;
  readonly #unshared: number;
  readonly #heldBy = new Map<string, number>();
  #taken = 0;

  /**
   * @param what the name of the places in texts, for example 'sessions'
   * @param unshared an address may hold this many without leaving any for others
   */
  constructor(limit: number, what: string, unshared = 0) {
    this.#unshared = unshared;
    this.#limit = limit;
    this.#what = what;
  }

  /** @returns why an address may not take this many more places; undefined if it may */
  refusalOf(address: IpAddress, places = 1): string | undefined {
    const held = this.#heldBy.get(holderOf(address)) ?? 0;
    const free = this.#limit - this.#taken;
    if (held + places <= heldForEachFree * (free - places + 1)) return undefined;
    if (held + places <= this.#unshared && places <= free) return undefined;
    if (free <= 0) return `all ${this.#limit} ${this.#what} are taken`;
    return `${address} has ${held} of ${this.#limit} ${this.#what}, and the last ${free} are for others`;
  }

  /**
   * Takes places even if `refusalOf` would refuse them: the caller decides.
   * @param places negative to give places back
   */
  take(address: IpAddress, places = 1): void {
    const holder = holderOf(address);
    const held = (this.#heldBy.get(holder) ?? 0) + places;
    this.#taken += places;
    if (held > 0) this.#heldBy.set(holder, held);
    else this.#heldBy.delete(holder);
  }

  giveBack(address: IpAddress): void {
    this.take(address, -1);
  }
}

/** An IPv4 address counts by itself. With IPv6 a single machine has a whole /64, so the network counts. */
function holderOf(address: IpAddress): string {
  if (!address.includes(':')) return address;
  const [head = '', tail] = address.split('::');
  const groups = head === '' ? [] : head.split(':');
  const behind = tail === undefined || tail === '' ? [] : tail.split(':');
  while (tail !== undefined && groups.length + behind.length < 8) groups.push('0');
  return [...groups, ...behind].slice(0, 4).join(':');
}
