import { isWildcard } from '@rserpool/pool-engine';
import { RawLink, localAddressesOf } from '@rserpool/sctp';
import type { RawSocket } from '@rserpool/sctp';
import type { IpAddress } from '@rserpool/wire';
import { LinkShare } from '../sctp-udp/link-share.ts';
import { takePort } from '../sctp-udp/sctp-links.ts';
import type { SctpLinks, TakenPort } from '../sctp-udp/sctp-links.ts';

export interface RawLinksOptions {
  /** Addresses of associations that are opened without an endpoint. Default: those of all interfaces. */
  readonly clientAddresses?: readonly IpAddress[];
  /** The largest IP packet, 1,280 to 65,535. Default: 1,280, and 1,500 on loopback. */
  readonly mtuBytes?: number;
}

/**
 * Opens a link for each set of addresses. Each link receives all SCTP packets of the machine, and handles only those for its addresses and ports.
 * It does not answer the others, because they can belong to another process.
 */
export class RawLinks implements SctpLinks {
  readonly #openSocket: () => RawSocket;
  readonly #options: RawLinksOptions;
  readonly #links = new Map<string, LinkShare<RawLink>>();

  constructor(openSocket: () => RawSocket, options: RawLinksOptions) {
    this.#openSocket = openSocket;
    this.#options = options;
  }

  forClient(): TakenPort {
    return this.forEndpoint(this.#options.clientAddresses ?? ['::'], 0);
  }

  forEndpoint(addresses: readonly IpAddress[], port: number): TakenPort {
    return takePort(this.#shareOf(addresses), (link) => port || link.allocatePort());
  }

  #shareOf(addresses: readonly IpAddress[]): LinkShare<RawLink> {
    const key = addresses.join(' ');
    const known = this.#links.get(key);
    if (known !== undefined) return known;
    const share = new LinkShare(() => this.#openLink(addresses), 0);
    this.#links.set(key, share);
    return share;
  }

  #openLink(addresses: readonly IpAddress[]): RawLink {
    const { mtuBytes } = this.#options;
    const local = localAddressesOf(addresses);
    return new RawLink(this.#openSocket(), {
      localAddresses: local.map(({ address }) => address),
      isWildcard: local.some(({ optional }) => optional),
      wildcards: addresses.filter(isWildcard),
      ...(mtuBytes === undefined ? {} : { mtuBytes }),
    });
  }
}
