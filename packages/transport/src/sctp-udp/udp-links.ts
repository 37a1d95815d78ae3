import { SctpEndpoint, UdpLink, conventionsBeside } from '@rserpool/sctp';
import type { PeerUdpPorts, SctpHost, UdpLinkOptions, UdpPortConvention } from '@rserpool/sctp';
import type { IpAddress } from '@rserpool/wire';
import { LinkShare } from './link-share.ts';
import { takePort } from './sctp-links.ts';
import type { SctpLinks, TakenPort } from './sctp-links.ts';

/** After its last association, a client still answers peers that retransmit their last packets for this long. */
const clientLingerMs = 10_000;

export interface UdpLinksOptions {
  /**
   * UDP port of endpoints. The default 'same' uses the number of the SCTP port, so that each process of a machine has its own. Peers in kernels
   * use 9899 (RFC 6951), which only one process of a machine can have. Associations without an endpoint use any free UDP port.
   */
  readonly udpPort?: UdpPortConvention;
  /** UDP ports of peers that have not sent a packet yet. Default: the convention of `udpPort`, and then the other one. */
  readonly peerUdpPorts?: PeerUdpPorts;
  /** Addresses of associations that are opened without an endpoint. Default: those of all interfaces. */
  readonly clientAddresses?: readonly IpAddress[];
  /** The largest IP packet, 1,280 to 65,535. Default: 1,280, and 1,500 on loopback. */
  readonly mtuBytes?: number;
  /** Whether endpoints accept lifelines. Default true. */
  readonly lifelines?: boolean | undefined;
}

/** All clients share a link. Endpoints have their own links, or share one if they have the same fixed UDP port and the same addresses. */
export class UdpLinks implements SctpLinks {
  readonly isEncapsulated = true;
  readonly #host: SctpHost;
  readonly #udpPort: UdpPortConvention;
  readonly #linkOptions: UdpLinkOptions;
  readonly #clients: LinkShare<UdpLink>;
  /** Links of endpoints with a fixed UDP port, by their addresses. */
  readonly #servers = new Map<string, LinkShare<UdpLink>>();

  constructor(host: SctpHost, options: UdpLinksOptions) {
    const { udpPort = 'same', peerUdpPorts, mtuBytes, clientAddresses } = options;
    this.#host = host;
    this.#udpPort = udpPort;
    this.#linkOptions = {
      offersLifelines: options.lifelines ?? true,
      log: (level, event, fields) => host.log(level, event, fields),
      peerUdpPorts: { conventions: conventionsBeside(udpPort), ...peerUdpPorts },
      ...(mtuBytes === undefined ? {} : { mtuBytes }),
    };
    this.#clients = new LinkShare(() => this.#openLink(clientAddresses, 0, false), clientLingerMs);
  }

  forClient(): TakenPort {
    return takePort(this.#clients, (link) => link.allocatePort());
  }

  forEndpoint(addresses: readonly IpAddress[], port: number): TakenPort {
    const udpPort = this.#udpPort;
    if (udpPort !== 'same')
      return takePort(this.#serverLink(addresses, udpPort), (link) => port || link.allocatePort());
    const link = new LinkShare(() => this.#openLink(addresses, port), 0);
    return takePort(link, ({ udpPort: chosen }) => chosen);
  }

  #serverLink(addresses: readonly IpAddress[], udpPort: number): LinkShare<UdpLink> {
    const key = addresses.join(' ');
    const known = this.#servers.get(key);
    if (known !== undefined) return known;
    const share = new LinkShare(() => this.#openLink(addresses, udpPort), 0);
    this.#servers.set(key, share);
    return share;
  }

  #openLink(addresses: readonly IpAddress[] | undefined, udpPort: number, isEndpoint = true): UdpLink {
    const link = new UdpLink({
      ...this.#linkOptions,
      ...(addresses === undefined ? {} : { addresses }),
      udpPort,
      ...(!isEndpoint && { offersLifelines: false }),
    });
    link.attachDefault(new SctpEndpoint(this.#host, link, { port: 0 }));
    return link;
  }
}
