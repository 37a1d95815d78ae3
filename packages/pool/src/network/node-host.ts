import { isLoopback } from '@rserpool/pool-engine';
import type { AddressedHost } from '@rserpool/pool-engine';
import { NodeHost as TransportHost, addressesFor } from '@rserpool/transport';
import type { IpAddress } from '@rserpool/wire';

/** How long to reuse the list of addresses: reading it costs more than the rest of a registration. */
const freshAddressesMs = 1_000;

/**
 * What engines need from Node: a monotonic clock, timers, unpredictable random numbers and the machine's addresses.
 * @internal
 */
export class NodeHost extends TransportHost implements AddressedHost {
  #addresses: readonly IpAddress[] = [];
  #addressesReadAtMs = -Infinity;

  /** The list may be up to a second old. */
  ownAddresses(): readonly IpAddress[] {
    const nowMs = this.nowMs();
    if (nowMs - this.#addressesReadAtMs >= freshAddressesMs) {
      this.#addressesReadAtMs = nowMs;
      this.#addresses = addressesFor('::').filter((address) => !isLoopback(address));
    }
    return this.#addresses;
  }
}
